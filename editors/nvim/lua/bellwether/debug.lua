-- Starts `bellwether dap` in nvim-dap, for a finding or a test. The server gives the launch configuration.

local M = {}

local say = require('bellwether')._say

--- Runs the adapter from the executable of the language server.
--- @param client vim.lsp.Client
--- @param trusted boolean
--- @return table
local function adapter(client, trusted)
  local command = client.config.cmd
  return {
    type = 'executable',
    command = type(command) == 'table' and command[1] or 'bellwether',
    args = trusted and { 'dap', '--trust' } or { 'dap' },
    -- A launch waits for solc.
    options = { initialize_timeout_sec = 600 },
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
    -- Not `dap.run`, which would evaluate a `${…}` that a finding has from the workspace.
    dap.launch(adapter(client, configuration.trusted), configuration, {})
  end)
end

return M
