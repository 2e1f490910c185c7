-- What `vim.lsp.enable('bellwether')` starts. Your own values go over these: `vim.lsp.config('bellwether', { … })`.
return {
  -- Neovim calls whatever a server logs an error, so that only what is worth it is logged.
  cmd = { 'bellwether', 'lsp', '--log', 'warn' },
  filetypes = { 'solidity' },
  root_markers = {
    'bellwether.toml',
    'foundry.toml',
    'hardhat.config.ts',
    'hardhat.config.js',
    'hardhat.config.cjs',
    'hardhat.config.mjs',
    'hardhat.config.cts',
    'hardhat.config.mts',
    '.git',
  },
  init_options = { findingCommands = true, debugCommand = true, hoverOnLine = true, liveTests = true, calmByDefault = true },
  capabilities = { workspace = { codeLens = { refreshSupport = true } } },
  commands = {
    ['bellwether.openTrace'] = function(command, context)
      require('bellwether.findings').open_trace(command, context)
    end,
    ['bellwether.debug'] = function(command, context)
      require('bellwether.debug').start(command, context)
    end,
    ['bellwether.copyFinding'] = function(command, context)
      require('bellwether.findings').copy(command, context)
    end,
  },
  handlers = {
    ['workspace/codeLens/refresh'] = function(...)
      return require('bellwether.lenses').refresh(...)
    end,
    ['bellwether/status'] = function(_, status, context)
      require('bellwether')._told(context.client_id, status)
    end,
    ['textDocument/publishDiagnostics'] = function(...)
      require('bellwether.compiler_errors').publish(...)
    end,
    ['bellwether/tests'] = function(_, params, context)
      require('bellwether.tests').update(context.client_id, params.tests)
    end,
    ['bellwether/coverage'] = function(_, coverage)
      require('bellwether.coverage').show(coverage)
    end,
  },
}
