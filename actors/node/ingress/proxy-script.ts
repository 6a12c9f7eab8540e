// The proxy's Lua script, for what HAProxy's rules cannot do: limits on streams, password hashes and subrequests.
//
// Rules pass their arguments in variables, so the script is the same for every configuration.

export const SCRIPT_FILE = 'skein.lua';
/** Leads to the HAProxy backend that the request's `x-skein-section` names. */
export const AUTH_SOCKET = 'unix@auth.sock';
/** Leads to the HTTP frontend, as if the client had connected to port 443. */
export const SELF_SOCKET = 'unix@self.sock';
/** The most cookies that are taken from an authentication server's response. */
export const AUTH_COOKIES_LIMIT = 4;

/** The script is loaded only if a rule uses it, so that other routes also work with an HAProxy without Lua. */
export const scriptLines = (lines: readonly string[]): readonly string[] =>
  lines.some((line) => /^\s*(filter|http-request) lua\./.test(line))
    ? [`  lua-load-per-thread ${SCRIPT_FILE}`]
    : [];

/** HAProxy 3.2 warns unless this setting precedes the scripts, and older releases reject it. */
export const withScriptSettings = (loads: readonly string[]): readonly string[] =>
  loads.length === 0
    ? []
    : [
        '  .if version_atleast(3.2)',
        '  tune.lua.bool-sample-conversion normal',
        '  .endif',
        ...loads,
      ];

/** Aborts a request body beyond `txn.body_limit` bytes, and a transfer after `txn.time_limit` milliseconds. */
const LIMITS = String.raw`
local function now_ms()
  local now = core.now()
  return now.sec * 1000 + now.usec // 1000
end

local Limits = { id = "skein limits", flags = filter.FLT_CFG_FL_HTX }
Limits.__index = Limits

function Limits:new()
  return setmetatable({ started = now_ms(), bytes = 0 }, Limits)
end

function Limits:http_headers(txn, message)
  self.body_limit = txn:get_var("txn.body_limit")
  self.time_limit = txn:get_var("txn.time_limit")
  if self.time_limit or (self.body_limit and not message:is_resp()) then
    filter.register_data_filter(self, message.channel)
  end
end

-- Only an error aborts both sides reliably at this stage. A rule gives HAProxy's error response the right status.
local function abort(txn, status)
  txn:set_var("txn.aborted", status)
  error("limit exceeded")
end

function Limits:http_payload(txn, message)
  if self.time_limit and now_ms() - self.started > self.time_limit then abort(txn, 504) end
  if self.body_limit and not message:is_resp() then
    -- The input also counts trailers, but measuring the body alone needs a copy.
    local length = message:input()
    if self.bytes + length > self.body_limit then length = #(message:body() or "") end
    self.bytes = self.bytes + length
    if self.bytes > self.body_limit then abort(txn, 413) end
  end
end

core.register_filter("skein_limits", Limits, function(class) return class end)
`;

/** Sets `txn.password` to `right`, `wrong` or `busy`. `txn.hash` is the stored hash of the request's user. */
const PASSWORDS = String.raw`
local ALPHABET = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

-- Apache's variant of the MD5-based crypt.
local function apr1(txn, password, salt)
  local function md5(text) return txn.c:digest(text, "md5") end
  local mixed = md5(password .. salt .. password)
  local text = password .. "$apr1$" .. salt .. mixed:rep(#password // 16 + 1):sub(1, #password)
  local bits = #password
  while bits > 0 do
    text = text .. (bits & 1 == 1 and "\0" or password:sub(1, 1))
    bits = bits >> 1
  end
  local sum = md5(text)
  for i = 0, 999 do
    local odd = i & 1 == 1
    sum = md5((odd and password or sum) .. (i % 3 ~= 0 and salt or "")
      .. (i % 7 ~= 0 and password or "") .. (odd and sum or password))
  end
  local result = "$apr1$" .. salt .. "$"
  for _, group in ipairs({ { 1, 7, 13 }, { 2, 8, 14 }, { 3, 9, 15 }, { 4, 10, 16 }, { 5, 11, 6 }, { 12 } }) do
    local value = 0
    for _, index in ipairs(group) do value = value << 8 | sum:byte(index) end
    for _ = 0, #group do
      result = result .. ALPHABET:sub((value & 63) + 1, (value & 63) + 1)
      value = value >> 6
    end
  end
  return result
end

local function is_right(txn, hash, password, userlist)
  local salt = hash:match("^%$apr1%$([^$]*)%$")
  if salt then return apr1(txn, password, salt) == hash end
  local scheme, rest = hash:match("^{(%u+)}(.*)")
  if scheme == "PLAIN" then return rest == password end
  if scheme then
    local stored = txn.c:b64dec(rest) or ""
    return txn.c:digest(password .. stored:sub(21), "sha1") == stored:sub(1, 20)
  end
  local accepted = txn.f:http_auth(userlist)
  return accepted == 1 or accepted == true
end

-- Hashing blocks the thread. So results are cached, and each namespace gets a tenth of the time, with a burst of 300 ms.
local results, result_count, debts = {}, 0, {}

core.register_action("skein_password", { "http-req" }, function(txn, namespace, userlist)
  local hash, password = txn:get_var("txn.hash"), txn.f:http_auth_pass()
  if not hash or not password or #password > 256 then return end
  local key = txn.c:digest(hash .. ":" .. password, "sha256")
  if results[key] == nil then
    local debt = debts[namespace] or { ms = 0, at = 0 }
    debt = { ms = math.max(0, debt.ms - (now_ms() - debt.at) / 10), at = now_ms() }
    debts[namespace] = debt
    if debt.ms > 300 then return txn:set_var("txn.password", "busy") end
    local started = os.clock()
    local result = is_right(txn, hash, password, userlist)
    debt.ms = debt.ms + (os.clock() - started) * 1000
    if result_count >= 10000 then results, result_count = {}, 0 end
    results[key], result_count = result, result_count + 1
  end
  txn:set_var("txn.password", results[key] and "right" or "wrong")
end, 2)
`;

/**
 * Sends the request's headers to an authentication server, and sets `txn.auth_status`. A header `x-skein-auth-NAME`
 * replaces the header NAME. The response headers named in `txn.auth_copied` are copied to the request.
 */
const SUBREQUESTS = String.raw`
local UNSENT = { ["content-length"] = true, ["transfer-encoding"] = true, connection = true, upgrade = true,
  expect = true, te = true, ["x-skein-section"] = true }

local function request_head(txn)
  local target = txn:get_var("txn.auth_path"):gsub("%s", "%%20")
  local lines = { txn:get_var("txn.auth_method") .. " " .. target .. " HTTP/1.1", "connection: close" }
  local headers = txn.http:req_get_headers()
  for name, values in pairs(headers) do
    local replaced = name:match("^x%-skein%-auth%-(.+)")
    if replaced or not (UNSENT[name] or headers["x-skein-auth-" .. name]) then
      for i = 0, #values do
        if values[i] ~= "" then lines[#lines + 1] = (replaced or name) .. ": " .. values[i] end
      end
    end
  end
  return table.concat(lines, "\r\n") .. "\r\n\r\n"
end

local function read_head(socket)
  local status = tonumber((socket:receive("*l") or ""):match("^HTTP/1%.%d (%d+)"))
  local headers = {}
  while status do
    local line = socket:receive("*l")
    if line == nil then return nil end
    local name, value = line:match("^([^:]+): *(.*)")
    if name == nil then break end
    headers[#headers + 1] = { name = name:lower(), value = value }
  end
  if status and status < 200 then return read_head(socket) end
  return status, headers
end

core.register_action("skein_auth", { "http-req" }, function(txn, address)
  local head = request_head(txn)
  if address == "${SELF_SOCKET}" then
    local client = txn.f:src()
    local family = client:find(":") and "TCP6" or "TCP4"
    head = ("PROXY %s %s %s 1 443\r\n"):format(family, client, client) .. head
  end
  local socket = core.tcp()
  socket:settimeout(60)
  local status, headers
  if socket:connect(address) and socket:send(head) then status, headers = read_head(socket) end
  socket:close()
  if not status then return end
  local copied, cookies = txn:get_var("txn.auth_copied") or "", 0
  for _, header in ipairs(headers) do
    if status < 300 and copied:find("," .. header.name .. ",", 1, true) then
      txn.http:req_add_header(header.name, header.value)
    end
    if header.name == "set-cookie" and cookies < ${AUTH_COOKIES_LIMIT} then
      cookies = cookies + 1
      txn:set_var("txn.auth_cookie" .. cookies, header.value)
    elseif header.name == "www-authenticate" and status == 401 then
      txn:set_var("txn.challenge", header.value)
    end
  end
  txn:set_var("txn.auth_status", status)
end, 1)
`;

export const SCRIPT = [LIMITS, PASSWORDS, SUBREQUESTS].join('');
