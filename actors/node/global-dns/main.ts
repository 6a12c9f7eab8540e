// The name server's process: `name-server.cjs PORT RESPONSES_PER_SECOND ADDRESS…`. A flood of queries occupies only this
// process, and never the peer's event loop.
//
// Each line of standard input replaces the data. The process ends with that input, because without the peer's probes
// its answers would go stale, while a closed port sends resolvers to the other name servers at once.

import { unwrap } from '../../../runtime/index.ts';
import { jsonLines } from '../../objects/logs/json-lines.ts';
import type { DnsQueryHandler } from '../routing/dns/dns-sockets.ts';
import { createNodeDnsSockets } from '../routing/dns/node-dns-sockets.ts';
import type { NameServerData } from './name-server.ts';
import { createRateLimit } from './rate-limit.ts';
import { createResponder } from './responder.ts';

const NOBODY = 65_534;

const [port, perSecond, ...addresses] = process.argv.slice(2);
const limit = createRateLimit(Number(perSecond));
let respond = createResponder(undefined);

const handle: DnsQueryHandler = (query, isDatagram, client) =>
  new Promise((resolve) => {
    const verdict = isDatagram ? limit(client, performance.now()) : 'answer';
    resolve(verdict === 'drop' ? undefined : respond(query, isDatagram, verdict === 'truncate'));
  });

async function serve(): Promise<void> {
  for (const address of addresses) {
    unwrap(await createNodeDnsSockets(Number(port)).listen(address, handle));
  }
  if (process.getuid?.() === 0) {
    process.setgroups?.([]);
    process.setgid?.(NOBODY);
    process.setuid?.(NOBODY);
  }
  for await (const data of jsonLines(process.stdin))
    respond = createResponder(data as NameServerData);
}

serve().then(
  () => process.exit(0),
  (error: Error) => process.stderr.write(error.message, () => process.exit(1)),
);
