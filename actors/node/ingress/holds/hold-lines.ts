// The HAProxy rules and the Lua action that hold a section's requests while a map names the section. Pure.
//
//   holds.map    SECTION -> PAUSE/LIMIT_MS/DEADLINE_MS    the deadline holds even if the peer never returns
//   late.map     SECTION -> ADDRESS/PORT                  only in old workers, whose servers cannot be changed

import { mapFile } from '../proxy-text.ts';

export const HOLD_SCRIPT_FILE = 'hold.lua';
export const HOLDS_MAP: string = mapFile('holds');
export const LATE_MAP: string = mapFile('late');
/** The stick table that counts the waiting requests of each pause. */
export const HOLDS_TABLE = 'holds';
/** The stick table that counts WebSockets and event streams by `SECTION/SERVER`. A drain does not wait for them. */
export const STREAMS_TABLE = 'streams';

/** The most requests of one namespace that wait in one proxy. */
export const HELD_REQUESTS_LIMIT = 1_000;
/** A stick table stores 32 bits, so it has the time of a pause's first request modulo this. */
export const TIME_MODULUS = 2 ** 31;

/** Requests are released in their order, and this many times as fast as they came, so that a new pod can keep up. */
const RELEASE_SPEEDUP = 10;
const RELEASE_DELAY_LIMIT_MS = 3_000;

export interface HoldEntry {
  /** The key under which the waiting requests are counted. */
  readonly pause: string;
  /** No request waits longer, even if one hold follows another. */
  readonly limitMs: number;
  /** By the wall clock. */
  readonly deadlineMs: number;
}

export const formatHoldEntry = ({ pause, limitMs, deadlineMs }: HoldEntry): string =>
  `${pause}/${Math.round(limitMs)}/${Math.round(deadlineMs)}`;

/** For requests that have waited too long, and for those that find no pod. */
export const UNAVAILABLE_PAGE: string = String.raw`http-error status 503 content-type text/plain string "The site is temporarily unavailable. Try again in a moment.\n" hdr Retry-After 5`;

export const HOLD_TABLES: readonly string[] = [
  `backend ${HOLDS_TABLE}`,
  '  stick-table type string len 96 size 10k expire 10m store gpt0,conn_cur,http_req_cnt',
  `backend ${STREAMS_TABLE}`,
  '  stick-table type string len 192 size 100k expire 1m store conn_cur',
];

/** These precede the rule for latency, which uses the same counter. */
export const STREAM_RULES: readonly string[] = [
  'http-response set-var-fmt(txn.stream) %b/%s if { status 101 } || { res.hdr(content-type) -m beg text/event-stream }',
  `http-response track-sc1 var(txn.stream) table ${STREAMS_TABLE}`,
];

const ENTRY = `be_name,map_str(${HOLDS_MAP})`;

/**
 * The last rules of a section, so that only requests that may pass are held. After a reload, a request may reach them
 * when the hold has ended, if it was behind a held upload on an HTTP/2 connection.
 */
export const holdLines = (serverOptions: string): readonly string[] => [
  `http-request allow unless { ${ENTRY} -m found } || { stopping }`,
  `http-request set-var(txn.hold) ${ENTRY} if { ${ENTRY},field(3,/),sub(txn.began) gt 0 } !{ var(txn.acme) -m found }`,
  `http-request track-sc2 var(txn.hold),field(1,/) table ${HOLDS_TABLE}`,
  `http-request sc-set-gpt0(2) var(txn.began),mod(${TIME_MODULUS}) if { sc2_get_gpt0 eq 0 }`,
  'http-request lua.skein_hold',
  'http-request deny deny_status 503 if { var(txn.overdue) -m found }',
  'http-request set-dst var(txn.late),field(1,/)',
  'http-request set-dst-port var(txn.late),field(2,/)',
  'use-server late if { var(txn.late) -m found }',
  `server late 0.0.0.0:0 weight 0${serverOptions}`,
];

export const HOLD_SCRIPT: string = `
local holds = Map.new("${HOLDS_MAP}", Map._str)
local late = Map.new("${LATE_MAP}", Map._str)

local function now_ms()
  local now = core.now()
  return now.sec * 1000 + now.usec // 1000
end

-- Returns whether the hold was released in time.
local function await_release(section, entry, began, delay)
  while entry do
    local limit, deadline = entry:match("/(%d+)/(%d+)$")
    core.msleep(50)
    if now_ms() >= math.min(began + tonumber(limit), tonumber(deadline)) then return false end
    entry = holds:lookup(section)
    if not entry and delay > 0 then
      core.msleep(delay)
      entry = holds:lookup(section)
    end
  end
  return true
end

core.register_action("skein_hold", { "http-req" }, function(txn)
  local section, entry = txn.f:be_name(), txn:get_var("txn.hold")
  if entry then
    -- If the client leaves, HAProxy ends this action and goes on with the next rule.
    txn:set_var("txn.overdue", 1)
    if (txn.f:sc2_conn_cur() or 0) > ${HELD_REQUESTS_LIMIT} then return end
    local began, half = txn:get_var("txn.began"), ${TIME_MODULUS / 2}
    local after_first = (began - (txn.f:sc2_get_gpt0() or began) + half) % (2 * half) - half
    local delay = math.min(after_first // ${RELEASE_SPEEDUP}, ${RELEASE_DELAY_LIMIT_MS})
    if not await_release(section, entry, began, delay) then return end
    txn:unset_var("txn.overdue")
  end
  local server = late:lookup(section)
  if server then txn:set_var("txn.late", server) end
end)
`;
