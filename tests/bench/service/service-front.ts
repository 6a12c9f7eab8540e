// A peer's forwarder for the benchmark of Services: `HOST PORT BACKEND BACKEND_PORT`. Runs until its parent ends.

import { dial } from '../../../actors/node/containers/streams/local-pod-streams.ts';
import { createBalancer } from '../../../actors/node/routing/balancer.ts';
import { createForwarder } from '../../../actors/node/routing/forwarder.ts';
import { createTcpProxyListener } from '../../../actors/node/routing/tcp-proxy-listener.ts';
import { createSystemClock } from '../../../runtime/index.ts';
import { someRoute } from '../../actors/node/routing/some-route.ts';

const [host = '', port, backend = '', backendPort] = process.argv.slice(2);
const clock = createSystemClock();
const streams = { connect: () => dial(backend, Number(backendPort)) };
const forwarder = createForwarder({ streams, dial }, createBalancer(), clock);
const route = someRoute({ endpoints: [{ node: 'n', podUid: 'p', port: Number(backendPort) }] });
const opened = await createTcpProxyListener().listen(host, Number(port), (connection, client) => {
  void forwarder.accept(route, connection, client);
});
if (!opened.ok) throw opened.error;
process.on('disconnect', () => process.exit(0));
process.send!('ready');
