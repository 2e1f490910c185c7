-- The overview in a window of its own. It is asked for again when the status or the diagnostics change.

local M = {}

--- @class bellwether.Row
--- @field kind 'failed'|'note'|'held'|'pending'|'open'|'next'|'contract'
--- @field text string
--- @field detail string
--- @field location? lsp.Location
--- @field command? lsp.Command
--- @field isQuickFix? boolean
--- @field children? bellwether.Row[]

--- The mark and the highlight of each kind of row.
local KINDS = {
  failed = { '✗', 'DiagnosticError' },
  note = { 'i', 'DiagnosticInfo' },
  held = { '✓', 'DiagnosticOk' },
  pending = { '…', 'Comment' },
  open = { '○', 'DiagnosticWarn' },
  next = { '→', 'Special' },
  contract = { '▪', 'Title' },
}

local namespace = vim.api.nvim_create_namespace('bellwether.overview')
--- @type integer?
local buffer
--- The rows of each server, by the id of its client.
--- @type table<integer, bellwether.Row[]>
local answers = {}
--- The row on each line, with its client.
--- @type { row: bellwether.Row, client: vim.lsp.Client }[]
local shown = {}

local function is_open()
  return buffer ~= nil and vim.api.nvim_buf_is_valid(buffer)
end

local function draw()
  if not buffer or not is_open() then
    return
  end
  local lines, ends = {}, {}
  shown = {}
  local function add(rows, client, indent)
    for _, row in ipairs(rows) do
      local head = ('%s%s %s'):format(indent, (KINDS[row.kind] or KINDS.note)[1], row.text)
      table.insert(lines, row.detail == '' and head or head .. '  ' .. row.detail)
      table.insert(ends, #head)
      table.insert(shown, { row = row, client = client })
      add(row.children or {}, client, indent .. '  ')
    end
  end
  for _, client in ipairs(vim.lsp.get_clients({ name = 'bellwether' })) do
    add(answers[client.id] or {}, client, '')
  end
  vim.bo[buffer].modifiable = true
  vim.api.nvim_buf_set_lines(buffer, 0, -1, false, #lines > 0 and lines or { 'No contract has been fuzzed yet.' })
  vim.bo[buffer].modifiable = false
  vim.api.nvim_buf_clear_namespace(buffer, namespace, 0, -1)
  for index, it in ipairs(shown) do
    local group = (KINDS[it.row.kind] or KINDS.note)[2]
    vim.api.nvim_buf_set_extmark(buffer, namespace, index - 1, 0, { end_col = ends[index], hl_group = group })
  end
end

local function refresh()
  for _, client in ipairs(is_open() and vim.lsp.get_clients({ name = 'bellwether' }) or {}) do
    client:request('bellwether/overview', vim.empty_dict(), function(_, answer)
      answers[client.id] = answer and answer.rows
      draw()
    end)
  end
end

--- Goes to the row under the cursor, and takes its step.
local function choose()
  local chosen = shown[vim.fn.line('.')]
  if not chosen then
    return
  end
  local row, client = chosen.row, chosen.client
  if row.location then
    vim.cmd.wincmd('p')
    vim.lsp.util.show_document(row.location, client.offset_encoding, { focus = true })
  end
  if row.command then
    client:request('workspace/executeCommand', { command = row.command.command, arguments = row.command.arguments }, function(error)
      if error then
        require('bellwether')._say(error.message, vim.log.levels.ERROR)
      end
    end)
  elseif row.isQuickFix then
    vim.lsp.buf.code_action({ context = { only = { 'quickfix' }, diagnostics = {} } })
  end
end

function M.open()
  local window = buffer and is_open() and vim.fn.bufwinid(buffer) or -1
  if window ~= -1 then
    vim.api.nvim_set_current_win(window)
    return refresh()
  end
  buffer = require('bellwether.scratch').open('')
  vim.cmd.wincmd('J')
  vim.cmd.resize(14)
  vim.opt_local.breakindent, vim.opt_local.linebreak = true, true
  vim.opt_local.statusline = 'Bellwether: <CR> goes to a row or takes its step, q closes'
  vim.keymap.set('n', '<CR>', choose, { buffer = buffer })
  vim.keymap.set('n', 'q', vim.cmd.close, { buffer = buffer })
  local group = vim.api.nvim_create_augroup('bellwether.overview', {})
  vim.api.nvim_create_autocmd('User', { group = group, pattern = 'BellwetherStatus', callback = refresh })
  vim.api.nvim_create_autocmd({ 'DiagnosticChanged', 'TextChanged', 'InsertLeave' }, { group = group, pattern = '*.sol', callback = refresh })
  draw()
  refresh()
end

return M
