-- Keeps a compiler error from showing twice beside another Solidity server, whichever reports it first.

local M = {}

--- By URI, for files with compiler errors: what the server sent, and how many of its diagnostics are shown.
--- @type table<string, { params: lsp.PublishDiagnosticsParams, context: lsp.HandlerContext, shown: integer }>
local sent = {}

--- The diagnostics without the compiler's messages that another source has on the same line.
--- @param params lsp.PublishDiagnosticsParams
--- @param client_id integer
--- @return lsp.Diagnostic[]
local function without_duplicates(params, client_id)
  local buffer, ours = vim.uri_to_bufnr(params.uri), vim.lsp.diagnostic.get_namespace(client_id)
  return vim.tbl_filter(function(diagnostic)
    return diagnostic.source ~= 'solc'
      or not vim.iter(vim.diagnostic.get(buffer, { lnum = diagnostic.range.start.line })):any(function(other)
        return other.namespace ~= ours and other.message:find(diagnostic.message, 1, true) ~= nil
      end)
  end, params.diagnostics)
end

--- Handles `textDocument/publishDiagnostics`.
--- @type lsp.Handler
function M.publish(error, params, context)
  local has_errors = vim.iter(params.diagnostics):any(function(diagnostic)
    return diagnostic.source == 'solc'
  end)
  local shown = has_errors and without_duplicates(params, context.client_id) or params.diagnostics
  sent[params.uri] = has_errors and { params = params, context = context, shown = #shown } or nil
  vim.lsp.handlers['textDocument/publishDiagnostics'](error, vim.tbl_extend('force', params, { diagnostics = shown }), context)
end

--- Shows or hides the compiler errors of a buffer after another source's diagnostics have changed.
--- @param buffer integer
function M.recheck(buffer)
  local file = vim.api.nvim_buf_is_valid(buffer) and sent[vim.uri_from_bufnr(buffer)]
  if file and vim.lsp.get_client_by_id(file.context.client_id) then
    if #without_duplicates(file.params, file.context.client_id) ~= file.shown then
      M.publish(nil, file.params, file.context)
    end
  end
end

return M
