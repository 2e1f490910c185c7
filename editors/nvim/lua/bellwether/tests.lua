-- The project's tests in the quickfix list, the failing ones first. The list follows their verdicts while it is the current one.

local M = {}

local TITLE = 'Bellwether tests'

--- @class bellwether.Test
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
        text = ('%s %s.%s%s'):format(word, test.contract, test.name, message),
      })
    end
  end
  return vim.iter(by_state):flatten():totable()
end

--- @return boolean
local function is_shown()
  return vim.fn.getqflist({ title = true }).title == TITLE
end

--- Handles `bellwether/tests`.
--- @param client_id integer
--- @param tests bellwether.Test[]
function M.update(client_id, tests)
  listed[client_id] = tests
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
