-- Highlights the keywords of annotations, with or without Tree-sitter.
local M = {}

local namespace = vim.api.nvim_create_namespace('bellwether.annotations')
local start = vim.regex(
  [[\v^\s*(///+|/?\*+)\s*(\@(dev|notice|custom:scribble)\s+)?\zs#(invariant|if_succeeds|if_updated|if_assigned|succeeds_if|reverts_iff?|assert|let|define|const|macro|require|try)>]]
)
local word = vim.regex([[\v<(old|forall|exists|let|in|sum|unchecked_sum|eq_encoded)>|\$result|\=\=\>]])

---@param buffer integer
---@param row integer
local function highlight(buffer, row)
  local from, to = start:match_line(buffer, row)
  while from and to do
    vim.api.nvim_buf_set_extmark(buffer, namespace, row, from, { end_col = to, hl_group = 'BellwetherAnnotation', priority = 130, ephemeral = true })
    local offset = to
    from, to = word:match_line(buffer, row, offset)
    if from and to then
      from, to = offset + from, offset + to
    end
  end
end

function M.setup()
  vim.api.nvim_set_hl(0, 'BellwetherAnnotation', { link = 'Keyword', default = true })
  vim.api.nvim_set_decoration_provider(namespace, {
    on_win = function(_, _, buffer)
      return vim.bo[buffer].filetype == 'solidity'
    end,
    on_line = function(_, _, buffer, row)
      highlight(buffer, row)
    end,
  })
end

return M
