-- Shows the server's code lenses, which Neovim does not request by itself.

local M = {}

--- Requests the lenses of a buffer.
--- @param buffer integer
function M.show(buffer)
  if vim.lsp.codelens.enable then
    vim.lsp.codelens.enable(true, { bufnr = buffer })
  else
    vim.lsp.codelens.refresh({ bufnr = buffer })
  end
end

--- Neovim 0.12 keeps its debounce timer after it has fired, and then ignores every refresh of an edited buffer.
--- The public remedy, disabling and enabling the lenses, makes the text jump.
local function clear_spent_timers()
  local found, capability = pcall(require, 'vim.lsp._capability')
  for _, provider in pairs(found and vim.tbl_get(capability, 'all', 'codelens', 'active') or {}) do
    if provider.timer and provider.timer:is_closing() then
      provider.timer = nil
    end
  end
end

--- Handles `workspace/codeLens/refresh`, for which Neovim 0.11 has no handler.
--- @type lsp.Handler
function M.refresh(error, result, context)
  local builtin = vim.lsp.handlers['workspace/codeLens/refresh']
  if builtin then
    clear_spent_timers()
    return builtin(error, result, context)
  end
  local client = vim.lsp.get_client_by_id(context.client_id)
  for buffer in pairs(client and client.attached_buffers or {}) do
    M.show(buffer)
  end
  return vim.NIL
end

return M
