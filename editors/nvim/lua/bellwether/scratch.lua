-- Shows a read-only text in a new window.

local M = {}

--- Returns the buffer.
--- @param text string
--- @param root? string the folder that the text's paths are relative to
--- @return integer
function M.open(text, root)
  vim.cmd.new()
  local buffer = vim.api.nvim_get_current_buf()
  vim.bo[buffer].buftype = 'nofile'
  vim.bo[buffer].bufhidden = 'wipe'
  vim.bo[buffer].swapfile = false
  vim.api.nvim_buf_set_lines(buffer, 0, -1, false, vim.split(text, '\n', { trimempty = true }))
  vim.bo[buffer].modifiable = false
  -- `gF` opens the `src/Vault.sol:12` under the cursor.
  if root then
    vim.opt_local.path:prepend(vim.fn.escape(root, ' ,'))
  end
  return buffer
end

return M
