// Checks from its first bytes whether this program knows an encoded command, before the leader accepts it.

import { SkeinError } from '../../runtime/index.ts';
import { commandCodes, COMMAND_VERSION } from './command.ts';

/** In MessagePack, the first byte of a short array contains its length. */
const SHORT_ARRAY = 0x90;
const SHORT_ARRAY_MASK = 0xf0;
const NIL = 0xc0;
/** The MessagePack header of a request id, an array of three: session, sequence, lowest. */
const requestId = SHORT_ARRAY | 3;

/** How many elements each kind of command has after version, kind and request id. */
const fields = { none: 0, transaction: 3, 'grant-lease': 2, 'end-lease': 1, compact: 1 } as const;
const lengths = new Map<number, number>(
  Object.entries(commandCodes).map(([type, code]) => [
    code,
    3 + fields[type as keyof typeof fields],
  ]),
);

/**
 * Returns why a command must not become a log entry, or undefined for a known command. An unknown command would stop
 * every replica that applies it, and with them the zone. Only the header is checked.
 */
export function refuseCommand(bytes: Uint8Array): SkeinError | undefined {
  const [array = 0, version = -1, code = -1, id = 0] = bytes;
  if ((array & SHORT_ARRAY_MASK) !== SHORT_ARRAY) return malformed();
  if (!(version >= 1 && version <= COMMAND_VERSION)) return unknown('version', version);
  const length = lengths.get(code);
  if (length === undefined) return unknown('kind', code);
  const isWhole = array === (SHORT_ARRAY | length) && (id === NIL || id === requestId);
  return isWhole ? undefined : malformed();
}

function unknown(what: string, value: number): SkeinError {
  return new SkeinError(
    'unsupported',
    `the leader of the zone does not support commands of ${what} ${value}: upgrade all peers of the zone first`,
    { reason: 'unknown-command' },
  );
}

function malformed(): SkeinError {
  return new SkeinError('invalid', 'the leader of the zone received a malformed command', {
    reason: 'malformed-command',
  });
}
