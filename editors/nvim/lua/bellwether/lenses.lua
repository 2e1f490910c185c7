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

--- Handles `workspace/codeLens/refresh`, for which Neovim 0.11 has no handler.
--- @type lsp.Handler
function M.refresh(error, result, context)
  local builtin = vim.lsp.handlers['workspace/codeLens/refresh']
  if builtin then
    return builtin(error, result, context)
  end
  local client = vim.lsp.get_client_by_id(context.client_id)
  for buffer in pairs(client and client.attached_buffers or {}) do
    M.show(buffer)
  end
  return vim.NIL
end

return M
