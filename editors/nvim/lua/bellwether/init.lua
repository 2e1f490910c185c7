-- Bellwether's side of Neovim: what the servers say that they are doing, kept for statuslines, and what `:Bellwether` does. Starting
-- servers, showing findings and applying actions is Neovim's own business.

local M = {}

local NAME = 'bellwether'
local NO_SERVER = 'no server is running. `:Bellwether restart` starts one for the open Solidity files'

--- What each server said last, by the id of its client.
--- @type table<integer, bellwether.Status>
local told = {}
--- Whether the user has paused fuzzing. That also holds for servers that start later.
local is_paused = false

--- @class bellwether.Status
--- @field state 'compiling'|'fuzzing'|'quiet'|'paused'|'error'|'off'
--- @field contracts integer how many are fuzzed
--- @field notFuzzed integer how many are not, although they should be
--- @field executionsPerSecond integer transactions a second
--- @field findings integer how many problems are shown
--- @field listedFindings integer how many of those are no hints
--- @field tests? table<'passed'|'failed'|'notRun'|'skipped'|'pending', integer> how many tests are in each state
--- @field obstacles? string[] what keeps tests from running
--- @field targets? { reached: integer, unreachable: integer, open: integer } how what the last save changed stands
--- @field message? string what else there is to know

--- Of several servers, what is shown is the first of these.
local ORDER = { compiling = 1, fuzzing = 2, error = 3, paused = 4, quiet = 5, off = 6 }

local function clients()
  return vim.lsp.get_clients({ name = NAME })
end

--- What all servers together are doing; nil where none runs.
--- @return bellwether.Status?
function M.status()
  local all
  for _, client in ipairs(clients()) do
    local status = told[client.id]
    if status and not client:is_stopped() then
      all = all or { state = status.state, contracts = 0, notFuzzed = 0, executionsPerSecond = 0, findings = 0, listedFindings = 0, obstacles = {} }
      if ORDER[status.state] < ORDER[all.state] then
        all.state = status.state
      end
      for _, key in ipairs({ 'contracts', 'notFuzzed', 'executionsPerSecond', 'findings', 'listedFindings' }) do
        all[key] = all[key] + (status[key] or 0)
      end
      for _, counts in ipairs({ 'tests', 'targets' }) do
        for key, number in pairs(status[counts] or {}) do
          all[counts] = all[counts] or {}
          all[counts][key] = (all[counts][key] or 0) + number
        end
      end
      for _, obstacle in ipairs(status.obstacles or {}) do
        if not vim.list_contains(all.obstacles, obstacle) then
          table.insert(all.obstacles, obstacle)
        end
      end
      all.message = all.message and status.message and all.message .. '; ' .. status.message or all.message or status.message
    end
  end
  return all
end

local function counted(number, word)
  return ('%d %s%s'):format(number, word, number == 1 and '' or 's')
end

--- The same in a few words, for a statusline: `bellwether: fuzzing 3 contracts, 1 problem`. Empty where no server runs.
--- @return string
function M.statusline()
  local status = M.status()
  if not status then
    return ''
  end
  local contracts = counted(status.contracts, 'contract')
  if status.notFuzzed > 0 then
    contracts = status.contracts .. ' of ' .. counted(status.contracts + status.notFuzzed, 'contract')
  end
  local words = status.state
  if status.state == 'fuzzing' and status.contracts + status.notFuzzed > 0 then
    words = 'fuzzing ' .. contracts
  elseif status.state == 'quiet' and status.notFuzzed > 0 then
    words = 'quiet, fuzzed ' .. contracts
  end
  if status.listedFindings > 0 then
    words = words .. ', ' .. counted(status.listedFindings, 'problem')
  end
  local tests = {}
  for _, state in ipairs({ { 'failed', 'failed' }, { 'passed', 'passed' }, { 'notRun', 'not run' }, { 'pending', 'pending' } }) do
    if status.tests and status.tests[state[1]] > 0 then
      local why = state[1] == 'notRun' and #status.obstacles > 0 and (' (%s)'):format(table.concat(status.obstacles, ', ')) or ''
      table.insert(tests, status.tests[state[1]] .. ' ' .. state[2] .. why)
    end
  end
  return 'bellwether: ' .. words .. (#tests > 0 and ' · tests: ' .. table.concat(tests, ', ') or '')
end

--- Milliseconds before a build is announced. Most end sooner.
local ANNOUNCE_AFTER = 400
local is_announced = false

--- Says in the command line that a long build is running, and clears that afterwards.
local function announce_build()
  local status = M.status()
  local is_compiling = status ~= nil and status.state == 'compiling'
  if is_compiling ~= is_announced and vim.fn.mode() ~= 'c' then
    is_announced = is_compiling
    vim.api.nvim_echo({ { is_compiling and 'Bellwether: compiling…' or '' } }, false, {})
  end
end

local function changed()
  if #vim.api.nvim_list_uis() > 0 then
    vim.defer_fn(announce_build, is_announced and 0 or ANNOUNCE_AFTER)
  end
  vim.g.bellwether_status = M.statusline()
  vim.api.nvim_exec_autocmds('User', { pattern = 'BellwetherStatus', modeline = false })
  vim.cmd.redrawstatus({ bang = true })
end

--- A server said what it is doing (`bellwether/status`).
--- @param client_id integer
--- @param status bellwether.Status
function M._told(client_id, status)
  local client = vim.lsp.get_client_by_id(client_id)
  if is_paused and client and not told[client_id] then
    client:request('workspace/executeCommand', { command = 'bellwether.pause' }, function() end)
  end
  told[client_id] = status
  changed()
end

--- A client let go of a buffer, perhaps because its server ended.
--- @param client_id integer
function M._detached(client_id)
  local client = vim.lsp.get_client_by_id(client_id)
  if told[client_id] and (not client or client:is_stopped()) then
    told[client_id] = nil
    vim.schedule(changed)
  end
end

--- Tells servers which file is looked at: its contracts are fuzzed first.
--- @param buffer integer
function M._entered(buffer)
  if vim.bo[buffer].buftype ~= '' then
    return
  end
  for _, client in ipairs(clients()) do
    client:notify('bellwether/activeEditor', { uri = vim.uri_from_bufnr(buffer) })
  end
end

--- Tells the user something.
--- @param text string
--- @param level? integer
function M._say(text, level)
  vim.notify('Bellwether: ' .. text, level or vim.log.levels.INFO)
end
local say = M._say

--- Runs a command on some servers, or else on all.
--- @param command string
--- @param arguments? any[]
--- @param servers? vim.lsp.Client[]
local function execute(command, arguments, servers)
  local running = servers or clients()
  if #running == 0 then
    say(NO_SERVER, vim.log.levels.WARN)
  end
  for _, client in ipairs(running) do
    client:request('workspace/executeCommand', { command = command, arguments = arguments }, function(error)
      if error then
        say(error.message, vim.log.levels.ERROR)
      end
    end)
  end
end

--- What `:Bellwether` takes, each with what it does.
--- @type table<string, fun()>
M.commands = {
  overview = function()
    if #clients() == 0 then
      say(NO_SERVER, vim.log.levels.WARN)
    else
      require('bellwether.overview').open()
    end
  end,
  pause = function()
    is_paused = true
    execute('bellwether.pause')
  end,
  resume = function()
    is_paused = false
    if (M.status() or {}).state == 'off' then
      say('fuzzing is off. Change the setting `run` to switch it on')
    end
    execute('bellwether.resume')
  end,
  clear = function()
    -- What is cleared cannot be brought back.
    if vim.fn.confirm('Clear all findings and the corpus of the open projects, also on disk?', '&Clear\n&Keep', 2) == 1 then
      execute('bellwether.clear')
    end
  end,
  test = function()
    if not require('bellwether.tests').run_at_cursor() then
      say(#clients() == 0 and NO_SERVER or 'there is no compiled test at the cursor')
    end
  end,
  tests = function()
    if not require('bellwether.tests').open() then
      say(#clients() == 0 and NO_SERVER or 'no tests have been compiled')
    end
  end,
  mutate = function()
    local attached = vim.lsp.get_clients({ name = NAME, bufnr = 0 })
    if #attached == 0 then
      say(#clients() == 0 and NO_SERVER or 'open a Solidity file first')
    else
      execute('bellwether.mutate', { vim.uri_from_bufnr(0) }, attached)
    end
  end,
  targets = function()
    execute('bellwether.showTargets')
  end,
  unaccept = function()
    execute('bellwether.undoAcceptance')
  end,
  coverage = function()
    local running = clients()
    if #running == 0 then
      say(NO_SERVER, vim.log.levels.WARN)
    end
    for _, client in ipairs(running) do
      local settings = client.settings or {}
      local ours = settings[NAME] or {}
      settings[NAME] = vim.tbl_extend('force', ours, { coverage = not ours.coverage })
      client.settings = settings
      client:notify('workspace/didChangeConfiguration', { settings = settings })
    end
  end,
  stop = function()
    vim.lsp.enable(NAME, false)
    for _, client in ipairs(clients()) do
      if not client:is_stopped() then
        client:stop()
      end
    end
  end,
  restart = function()
    M.commands.stop()
    local gone = function()
      return #clients() == 0
    end
    if not vim.wait(3000, gone, 10) then
      for _, client in ipairs(clients()) do
        client:stop(true)
      end
      vim.wait(3000, gone, 10)
    end
    vim.lsp.enable(NAME)
  end,
  status = function()
    local status = M.status()
    say(status and M.statusline():gsub('^bellwether: ', '') .. (status.message and '. ' .. status.message or '') or 'no server is running')
  end,
  log = function()
    vim.cmd.tabedit(vim.fn.fnameescape(vim.lsp.log.get_filename()))
  end,
}

return M
