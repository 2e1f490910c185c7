name: Bellwether
description: Fuzzes Solidity contracts and reports findings to code scanning.
author: Bellwether

inputs:
  path:
    description: A project's folder, a folder of several projects, or a .sol file.
    default: "."
  mode:
    description: >-
      `code-change`: with a base, fails only on findings that the base does not have, and writes the behaviour diff to the job summary.
      `batch`: fails on any finding. `prune`: minimises the corpus. `coverage`: reports coverage, and findings do not fail the job.
    default: code-change
  seconds:
    description: The time limit for fuzzing, and again for the behaviour diff. Except in `batch`, a run ends at a coverage plateau.
    default: "600"
  base:
    description: The revision that a change is compared with, in `code-change`. By default the branch that a pull request goes to, or the commit before a push.
    default: ""
  strict:
    description: Whether the job also fails if something was not checked, such as a test that could not run or an invalid annotation.
    default: "false"
  trust:
    description: Whether programs that the project itself names may be run. Never set this for pull requests from forks.
    default: "false"
  version:
    description: The release of Bellwether, such as `v0.2.0`. By default the version in the sources of this action, also at a commit or a branch. Not used where `bellwether` is on PATH.
    default: ""
  name:
    description: The name of the cache, the code scanning category and the artifact. By default each `path` has its own.
    default: ""
  upload:
    description: Whether to send results to GitHub's code scanning, and the HTML report to the run's artifacts.
    default: "true"
  code-scanning:
    description: Whether `upload` includes code scanning. Set it to `false` in a repository that does not have that feature.
    default: "true"

outputs:
  exit-code:
    description: The exit code of `bellwether fuzz`.
    value: ${{ steps.fuzz.outputs.exit-code }}

runs:
  using: composite
  steps:
    - name: Install Bellwether
      shell: bash
      env:
        GH_TOKEN: ${{ github.token }}
        BELLWETHER_REPOSITORY: ${{ github.action_repository }}
        BELLWETHER_VERSION: ${{ inputs.version }}
      run: '"$GITHUB_ACTION_PATH/install.sh"'
    - name: Name the results
      id: name
      shell: bash
      env:
        BELLWETHER_NAME: ${{ inputs.name }}
        BELLWETHER_PATH: ${{ inputs.path }}
      run: |
        name=bellwether
        if [ "$BELLWETHER_PATH" != . ]; then
          name="bellwether_${BELLWETHER_PATH//[^A-Za-z0-9]/_}_$(cksum <<< "$BELLWETHER_PATH" | cut -d ' ' -f 1)"
        fi
        echo "name=${BELLWETHER_NAME:-$name}" >> "$GITHUB_OUTPUT"
    - name: Fetch the corpus
      uses: actions/cache/restore@v5
      with:
        path: .bellwether/corpus
        key: ${{ steps.name.outputs.name }}-${{ github.ref_name }}-${{ github.run_id }}-${{ github.run_attempt }}-${{ inputs.mode }}
        # That of this branch, or else of another one.
        restore-keys: |
          ${{ steps.name.outputs.name }}-${{ github.ref_name }}-
          ${{ steps.name.outputs.name }}-
    - name: Fuzz
      id: fuzz
      shell: bash
      env:
        BELLWETHER_PATH: ${{ inputs.path }}
        BELLWETHER_MODE: ${{ inputs.mode }}
        BELLWETHER_SECONDS: ${{ inputs.seconds }}
        BELLWETHER_BASE: ${{ inputs.base || (github.base_ref && format('origin/{0}', github.base_ref)) }}
        BELLWETHER_BEFORE_PUSH: ${{ github.event.before }}
        BELLWETHER_STRICT: ${{ inputs.strict }}
        BELLWETHER_TRUST: ${{ inputs.trust }}
      run: '"$GITHUB_ACTION_PATH/fuzz.sh"'
    - name: Keep the corpus
      if: always() && steps.fuzz.outputs.exit-code != ''
      uses: actions/cache/save@v5
      with:
        path: .bellwether/corpus
        key: ${{ steps.name.outputs.name }}-${{ github.ref_name }}-${{ github.run_id }}-${{ github.run_attempt }}-${{ inputs.mode }}
    - name: Send the findings to code scanning
      id: code-scanning
      if: always() && inputs.upload == 'true' && inputs.code-scanning == 'true' && hashFiles('.bellwether/bellwether.sarif') != ''
      # A private repository may not have code scanning. The step `fuzz` decides whether the job fails.
      continue-on-error: true
      uses: github/codeql-action/upload-sarif@v4
      with:
        sarif_file: .bellwether/bellwether.sarif
        category: ${{ steps.name.outputs.name }}
    - name: Explain the failed upload
      if: always() && steps.code-scanning.outcome == 'failure'
      shell: bash
      run: |
        echo "::warning::The findings were not sent to code scanning. Enable it and grant security-events: write, or set code-scanning: false."
    - name: Keep the page
      if: always() && inputs.upload == 'true' && hashFiles('.bellwether/report.html') != ''
      uses: actions/upload-artifact@v6
      with:
        name: ${{ steps.name.outputs.name }}
        overwrite: true
        include-hidden-files: true
        path: |
          .bellwether/report.html
          .bellwether/bellwether.sarif
          .bellwether/lcov.info
          .bellwether/findings
