// A machine's name server as a process, in that machine's network. Its address is its argument.

import { createDnsServer } from '../../../../../actors/node/routing/dns/dns-server.ts';
import { createNodeDnsSockets } from '../../../../../actors/node/routing/dns/node-dns-sockets.ts';
import { view } from './cluster-zone.ts';

const [, , address = ''] = process.argv;
const answer = createDnsServer({
  view,
  ranges: () => [],
  forwarderFor: () => () => Promise.resolve(undefined),
});
const opened = await createNodeDnsSockets().listen(address, answer);
if (!opened.ok) throw opened.error;
process.send!('ready');
process.on('disconnect', () => process.exit());
