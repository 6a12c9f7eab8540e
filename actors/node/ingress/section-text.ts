// The text of one HAProxy backend, with its server slots. Pure.

import { HASHING } from './proxy-lines.ts';
import type { ProxyServer } from './proxy-site.ts';
import { digest } from './proxy-text.ts';
import { slotName, type LoadedSection } from './proxy-update.ts';

/** A server has 16 points on the hash ring for each unit of weight. */
const HASH_WEIGHT = 16;
/** HAProxy multiplies an id by 4,096 in 32 bits. */
const ID_LIMIT = 2 ** 20 - 1;

/** A server's position on the hash ring follows from its id, which must therefore be the same on every machine. */
function hashIds(slots: LoadedSection['slots']): ReadonlyMap<ProxyServer | undefined, number> {
  const servers = new Map<number, ProxyServer>();
  const keyOf = ({ address, port }: ProxyServer): string => digest(`${address} ${port}`);
  const filled = slots.filter((slot) => slot !== undefined);
  for (const server of filled.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))) {
    let id = (parseInt(keyOf(server), 16) % ID_LIMIT) + 1;
    while (servers.has(id)) id = (id % ID_LIMIT) + 1;
    servers.set(id, server);
  }
  return new Map([...servers].map(([id, server]) => [server, id]));
}

export function sectionText({
  name,
  lines,
  serverOptions,
  slots,
}: LoadedSection): readonly string[] {
  const ids = lines.includes(HASHING) ? hashIds(slots) : undefined;
  const server = (slot: LoadedSection['slots'][number], i: number): string => {
    const { address = '127.0.0.1', port = 1, weight = 1 } = slot ?? {};
    const at = address.includes(':') ? `[${address}]` : address;
    const state = slot === undefined ? ' disabled' : '';
    const share = ids?.has(slot) ? `${HASH_WEIGHT} id ${ids.get(slot)}` : weight;
    return `server ${slotName(i)} ${at}:${port} weight ${share}${serverOptions}${state}`;
  };
  return [`backend ${name}`, ...[...lines, ...slots.map(server)].map((line) => `  ${line}`)];
}
