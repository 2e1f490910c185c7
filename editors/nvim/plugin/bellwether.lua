-- The command `:Bellwether`, and `vim.g.bellwether_status` that empties itself when a server has ended.
if vim.g.loaded_bellwether then
  return
end
vim.g.loaded_bellwether = true
vim.g.bellwether_status = ''

local function names(lead)
  local commands = vim.tbl_keys(require('bellwether').commands)
  table.sort(commands)
  return vim.tbl_filter(function(name)
    return vim.startswith(name, lead)
  end, commands)
end

vim.api.nvim_create_user_command('Bellwether', function(call)
  local command = require('bellwether').commands[call.args == '' and 'overview' or call.args]
  if command then
    command()
  else
    vim.notify(('Bellwether: no command %q; the commands are %s'):format(call.args, table.concat(names(''), ', ')), vim.log.levels.ERROR)
  end
end, { nargs = '?', complete = names, desc = 'Bellwether: overview, pause, resume, clear, test, tests, mutate, targets, unaccept, coverage, restart, stop, status, log' })

require('bellwether.annotations').setup()

local group = vim.api.nvim_create_augroup('bellwether', {})

vim.api.nvim_create_autocmd('LspAttach', {
  group = group,
  callback = function(event)
    local client = vim.lsp.get_client_by_id(event.data.client_id)
    if client and client.name == 'bellwether' then
      require('bellwether.lenses').show(event.buf)
    end
  end,
})

vim.api.nvim_create_autocmd('LspDetach', {
  group = group,
  callback = function(event)
    require('bellwether')._detached(event.data.client_id)
  end,
})

vim.api.nvim_create_autocmd('DiagnosticChanged', {
  group = group,
  pattern = '*.sol',
  callback = vim.schedule_wrap(function(event)
    require('bellwether.compiler_errors').recheck(event.buf)
  end),
})

-- A generated test does not compile without its support file.
vim.api.nvim_create_autocmd('BufWritePre', {
  group = group,
  pattern = { '*.bellwether.t.sol', '*World.t.sol' },
  nested = true,
  callback = function()
    for _, buffer in ipairs(vim.fn.getbufinfo({ bufmodified = 1 })) do
      if vim.endswith(buffer.name, 'Support.bellwether.sol') then
        vim.api.nvim_buf_call(buffer.bufnr, vim.cmd.write)
      end
    end
  end,
})

vim.api.nvim_create_autocmd({ 'BufEnter', 'LspAttach' }, {
  group = group,
  callback = function()
    require('bellwether')._entered(vim.api.nvim_get_current_buf())
  end,
})
