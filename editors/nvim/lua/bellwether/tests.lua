-- The project's tests in the quickfix list, the failing ones first. The list follows their verdicts while it is the current one.
-- One test can be run for its output.

local M = {}

local TITLE = 'Bellwether tests'

--- @class bellwether.Test
--- @field id string
--- @field project? string set if several are open
--- @field contract string
--- @field name string
--- @field location lsp.Location
--- @field state 'failed'|'notRun'|'pending'|'skipped'|'passed'
--- @field message? string
--- @field failure? lsp.Location the failing assertion

--- The order, the word and the quickfix type of each state.
local STATES = {
  failed = { 1, '✗ failed', 'E' },
  notRun = { 2, 'not run', 'W' },
  pending = { 3, 'pending', '' },
  skipped = { 4, 'skipped', '' },
  passed = { 5, '✓ passed', '' },
}

--- The tests of each server, by the id of its client.
--- @type table<integer, bellwether.Test[]>
local listed = {}

--- @return vim.quickfix.entry[]
local function entries()
  local by_state = { {}, {}, {}, {}, {} }
  for _, client in ipairs(vim.lsp.get_clients({ name = 'bellwether' })) do
    for _, test in ipairs(listed[client.id] or {}) do
      local order, word, type = unpack(STATES[test.state] or STATES.notRun)
      local place = test.failure or test.location
      local message = test.message and ': ' .. test.message:gsub('\n', '; ') or ''
      table.insert(by_state[order], {
        filename = vim.uri_to_fname(place.uri),
        lnum = place.range.start.line + 1,
        type = type,
        text = ('%s %s%s.%s%s'):format(word, test.project and test.project .. ': ' or '', test.contract, test.name, message),
      })
    end
  end
  return vim.iter(by_state):flatten():totable()
end

--- @return boolean
local function is_shown()
  return vim.fn.getqflist({ title = true }).title == TITLE
end

--- The run that waits for its test to be compiled.
--- @type fun()?
local waiting

--- Runs a test, and shows its output once it has a verdict.
--- @param client vim.lsp.Client
--- @param id string
local function run(client, id)
  waiting = nil
  client:request('bellwether/runTest', { id = id }, function(error, test)
    if error then
      return require('bellwether')._say(error.message, vim.log.levels.WARN)
    elseif test.state == 'pending' then
      waiting = function()
        run(client, id)
      end
      return require('bellwether')._say(('%s runs once its file is saved and compiled'):format(test.name))
    end
    local lines = { ('%s %s.%s'):format((STATES[test.state] or STATES.notRun)[2], test.contract, test.name) }
    vim.list_extend(lines, { test.message })
    vim.list_extend(lines, { test.expected and ('expected: %s\nactual:   %s'):format(test.expected, test.actual) })
    vim.list_extend(lines, { '', test.output })
    require('bellwether.scratch').open(table.concat(lines, '\n'), client.root_dir)
  end)
end

--- Runs the test that starts last at or above the cursor. Returns whether there is one.
--- @return boolean
function M.run_at_cursor()
  local uri, line = vim.uri_from_bufnr(0), vim.fn.line('.') - 1
  local nearest, its_client
  for _, client in ipairs(vim.lsp.get_clients({ name = 'bellwether' })) do
    for _, test in ipairs(listed[client.id] or {}) do
      local start = test.location.range.start.line
      if test.location.uri == uri and start <= line and (not nearest or start > nearest.location.range.start.line) then
        nearest, its_client = test, client
      end
    end
  end
  if nearest then
    run(its_client, nearest.id)
  end
  return nearest ~= nil
end

--- Handles `bellwether/tests`.
--- @param client_id integer
--- @param tests bellwether.Test[]
function M.update(client_id, tests)
  listed[client_id] = tests
  if waiting then
    waiting()
  end
  if is_shown() then
    vim.fn.setqflist({}, 'r', { title = TITLE, items = entries(), idx = vim.fn.getqflist({ idx = 0 }).idx })
  end
end

--- Opens the list. Returns whether there are any tests.
--- @return boolean
function M.open()
  local items = entries()
  if #items > 0 then
    vim.fn.setqflist({}, is_shown() and 'r' or ' ', { title = TITLE, items = items })
    vim.cmd('botright copen')
  end
  return #items > 0
end

return M
