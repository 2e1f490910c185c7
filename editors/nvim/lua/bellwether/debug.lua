-- Starts `bellwether dap` in nvim-dap, for a finding or a test. The server gives the launch configuration.

local M = {}

local say = require('bellwether')._say

-- Not `bellwether`, which users may define for their own configurations.
local ADAPTER = 'bellwether-lsp'

--- Runs the adapter from the executable of the language server.
--- @param client vim.lsp.Client
--- @param configuration table
--- @return table
local function adapter(client, configuration)
  local command = client.config.cmd
  return {
    type = 'executable',
    command = type(command) == 'table' and command[1] or 'bellwether',
    args = configuration.trusted and { 'dap', '--trust' } or { 'dap' },
    -- A launch waits for solc.
    options = { initialize_timeout_sec = 600 },
    -- This runs after nvim-dap has expanded each `${…}`, which a finding may have from the workspace.
    enrich_config = function(_, run)
      run(vim.tbl_extend('force', configuration, { type = ADAPTER }))
    end,
  }
end

--- Handles the code actions "Debug this finding" and "Debug this test".
--- @param command lsp.Command
--- @param context { client_id: integer }
function M.start(command, context)
  local has_dap, dap = pcall(require, 'dap')
  if not has_dap then
    say('debugging needs the plugin nvim-dap; install it and try again', vim.log.levels.WARN)
    return
  end
  local client = vim.lsp.get_client_by_id(context.client_id)
  if not client then
    return
  end
  client:request('bellwether/debugConfiguration', command.arguments[1], function(error, configuration)
    if error then
      say(error.message, vim.log.levels.WARN)
      return
    end
    dap.adapters[ADAPTER] = adapter(client, configuration)
    dap.run({ type = ADAPTER, request = 'launch', name = configuration.name })
  end)
end

return M
