-- Turns manual pages from Markdown into man pages: `pandoc lua man_pages.lua VERSION`.
--
-- Standard input is a JSON object, page (such as hashell.1) -> Markdown. Standard output is the same with man pages.
-- The Markdown is what code-hosting sites show (gfm); what a terminal shows better in another way is changed here:
--   # NAME(SECTION)           the page's title
--   `code`                    bold, words in capitals after a command or an option in italics
--   [text](hashell.1.md)      hashell(1)
--   ![text](picture.png)      left out, if it is a paragraph of its own
--   #### heading              an indented entry, as options and commands have it; a line of code right below the
--                             heading that begins with the same words takes its place
--   tables                    a list of entries where the first column is code and there are two columns or long texts

local WIDTH = 71 -- Of a paragraph, on a terminal of 80 columns.
local GAP = 3 -- Between two columns of a table.
local PANDOC_WIDTH = 70 -- The widths of columns are given to pandoc as parts of this.
local DATE = '2027-01-10' -- Of the release. Fixed, so that the same text always gives the same page.
local VERSION = arg[1]

local stringify = pandoc.utils.stringify

-- Inline text ------------------------------------------------------------------------------------------------------

local function code(element)
  local text = element.text
  if not text:match('^[%l%-][^%s]*%s') then
    return pandoc.Strong(pandoc.Str(text))
  end
  local parts, position = pandoc.Inlines{}, 1
  while position <= #text do
    local from, to = text:find('%f[%w_]%u[%u%d_]+%f[^%w_]', position)
    local literal = text:sub(position, (from or #text + 1) - 1)
    if literal ~= '' then parts:insert(pandoc.Strong(pandoc.Str(literal))) end
    if not from then break end
    parts:insert(pandoc.Emph(pandoc.Str(text:sub(from, to))))
    position = to + 1
  end
  return parts
end

local function link(element)
  local name, section = element.target:match('([%w%._%-]+)%.(%d)%.md')
  if name then
    local page = pandoc.Inlines{pandoc.Strong(pandoc.Str(name)), pandoc.Str('(' .. section .. ')')}
    if stringify(element.content) == name .. '(' .. section .. ')' then return page end
    return element.content .. {pandoc.Space(), pandoc.Str('(')} .. page .. {pandoc.Str(')')}
  end
  -- A man page cannot follow links to headings and to files of the project.
  if not element.target:match('^%a+:') then return element.content end
end

-- Without its language, an example is not coloured.
local function code_block(element) return pandoc.CodeBlock(element.text) end

local function without_picture(element)
  if #element.content == 1 and element.content[1].t == 'Image' then return {} end
end

local INLINE = {Code = code, CodeBlock = code_block, Link = link, Para = without_picture}

-- Tables -----------------------------------------------------------------------------------------------------------

local function rows_of(body)
  local rows = pandoc.List{}
  for _, row in ipairs(body) do
    rows:insert(row.cells:map(function(cell) return cell.contents end))
  end
  return rows
end

local function width_of(cell) return pandoc.text.len(stringify(cell)) end

local function longest_word(cell)
  local longest = 0
  for word in stringify(cell):gmatch('%S+') do longest = math.max(longest, pandoc.text.len(word)) end
  return longest
end

-- The largest value of each column.
local function largest(rows, measure)
  local found = rows[1]:map(measure)
  for _, row in ipairs(rows) do
    for column, cell in ipairs(row) do found[column] = math.max(found[column], measure(cell)) end
  end
  return found
end

local function sum(values)
  local total = 0
  for _, value in ipairs(values) do total = total + value end
  return total
end

-- Narrows columns step by step until they fit: first those that are wider than their share, and always the one whose
-- text then needs the fewest lines. No word is broken.
local function fitted(texts, words, room)
  local widths = texts:clone()
  for _, share in ipairs{room / #texts, 0} do
    while sum(widths) > room do
      local best, lines = nil, math.huge
      for column, width in ipairs(widths) do
        local needed = texts[column] / (width - 1)
        if width > words[column] and texts[column] > share and needed < lines then best, lines = column, needed end
      end
      if not best then break end
      widths[best] = widths[best] - 1
    end
  end
  return widths
end

local function is_code(cell)
  local first = cell[1] and cell[1].content and cell[1].content[1]
  return first ~= nil and first.t == 'Code'
end

-- The column with the longest texts is the entry's text, the others are notes behind it: "Default: 10s."
local function entry(heads, row, longest)
  local notes = pandoc.Inlines{}
  for column = 2, #row do
    if column ~= longest and #row[column] > 0 then
      notes:extend{pandoc.Space(), pandoc.Str(stringify(heads[column]) .. ':'), pandoc.Space()}
      notes:extend(pandoc.utils.blocks_to_inlines(row[column]))
      if not stringify(row[column]):match('[.!?]$') then notes:insert(pandoc.Str('.')) end
    end
  end
  local told = pandoc.utils.blocks_to_inlines(row[longest])
  return {pandoc.utils.blocks_to_inlines(row[1]), {pandoc.Plain(told .. notes)}}
end

local function table_(element)
  local heads = rows_of(element.head.rows)[1]
  local rows = rows_of(element.bodies[1].body)
  local all = pandoc.List{heads} .. rows
  local widths, room = largest(all, width_of), WIDTH - GAP * (#heads - 1)
  local is_list = rows:find_if(function(row) return not is_code(row[1]) end) == nil
  if sum(widths) <= room and not (is_list and #widths == 2) then return element end
  if is_list then
    local longest = 2
    for column = 3, #widths do longest = widths[column] > widths[longest] and column or longest end
    return pandoc.DefinitionList(rows:map(function(row) return entry(heads, row, longest) end))
  end
  widths = fitted(widths, largest(all, longest_word), room)
  element.colspecs = element.colspecs:map(function(spec, column) return {spec[1], widths[column] / PANDOC_WIDTH} end)
  return element
end

-- Headings ---------------------------------------------------------------------------------------------------------

-- The term of an entry, and whether it is the line of code below the heading.
local function term_of(heading, below)
  local line = below and below.t == 'Para' and #below.content == 1 and below.content[1]
  if line and line.t == 'Code' and line.text:sub(1, #stringify(heading)) == stringify(heading) then
    return below.content, true
  end
  return heading.content, false
end

local function entries(blocks)
  local result, index = pandoc.Blocks{}, 1
  while index <= #blocks do
    local block = blocks[index]
    index = index + 1
    if block.t == 'Header' and block.level == 4 then
      local term, is_below = term_of(block, blocks[index])
      if is_below then index = index + 1 end
      local told = pandoc.Blocks{}
      while blocks[index] and not (blocks[index].t == 'Header' and blocks[index].level <= 4) do
        told:insert(blocks[index])
        index = index + 1
      end
      result:insert(pandoc.DefinitionList{{term, {told}}})
    else
      result:insert(block)
    end
  end
  return result
end

-- Pages ------------------------------------------------------------------------------------------------------------

local function description(inlines)
  return inlines:map(function(one)
    return one.t == 'Str' and one.text == '–' and pandoc.RawInline('man', '\\-') or one
  end)
end

local function converted(page, text)
  local blocks = pandoc.read(text .. '\n', 'gfm').blocks
  local name, section = page:match('^(.+)%.(%d)$')
  local first = ('# %s(%s)\n\n## NAME\n\n%s – '):format(name, section, name)
  if text:sub(1, #first) ~= first then
    error(('%s: the page has to begin with these lines:\n%sDESCRIPTION'):format(page, first), 0)
  end
  blocks:remove(1)
  blocks[2].content = description(blocks[2].content)
  blocks = entries(blocks):walk{Table = table_}:walk(INLINE):walk{
    Header = function(element)
      element.level = element.level - 1
      return element
    end,
  }
  -- Without a number, entries and examples are indented like the list before them.
  local body = pandoc.write(pandoc.Pandoc(blocks), 'man', {wrap_text = 'none'})
    :gsub('\n%.TP\n', '\n.TP 8\n'):gsub('\n%.IP\n%.EX\n', '\n.IP "" 4\n.EX\n')
    :gsub('(\n%.S[HS] [^\n]*)\n%.PP\n', '%1\n')
  local preprocessor = body:find('\n.TS\n', 1, true) and "'\\\" t\n" or ''
  -- Lines end where words end: names of options are not hyphenated, and blanks not stretched.
  local title = ('.TH "%s" "%s" "%s" "hashell %s" "hashell manual"\n.nh\n.nr HY 0\n.ad l\n')
    :format(name:upper(), section, DATE, VERSION)
  return preprocessor .. '.\\" Made from ' .. page .. '.md by python -m hashell.generate\n' .. title .. body .. '\n'
end

local pages = {}
for page, text in pairs(pandoc.json.decode(io.read('a'), false)) do
  local is_converted, result = pcall(converted, page, text)
  if not is_converted then
    io.stderr:write(tostring(result), '\n')
    os.exit(1)
  end
  pages[page] = result
end
io.write(pandoc.json.encode(pages))
