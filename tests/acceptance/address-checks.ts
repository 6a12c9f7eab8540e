// Installs a small site for the tests of addresses, and reads its Nodes.

import { version } from '../../actors/peer/version.ts';
import { eventually } from '../until.ts';
import type { Machine } from './machine.ts';
import type { Site } from './site.ts';

export const UNPACK = `tar -xzf skein-${version}-linux-x64.tar.gz --strip-components=1`;

/** Returns the output of `skein install`. */
export async function joinBy(
  site: Site,
  name: string,
  address: string,
  unpack = UNPACK,
): Promise<string> {
  const token = (await site.machine('m1').run('skein token create --admin 2>/dev/null')).trim();
  return site.machine(name).run(`${unpack}; ./skein install ${address} --token ${token}`);
}

/** Waits until the Nodes have these IP addresses, each list starting with the internal one. */
export const untilAddresses = (machine: Machine, expected: readonly string[]): Promise<unknown> =>
  eventually(
    async () => {
      const path = `'{range .items[*]}{.status.addresses[?(@.type!="Hostname")].address};{end}'`;
      return (await machine.tryRun(`skein get nodes -o jsonpath=${path}`)).output.trim();
    },
    (listed) => listed === expected.map((one) => `${one};`).join(''),
  );

export const WEB = `skein create deployment web --image nginx --replicas 2
  skein create service loadbalancer web --tcp 8080:80
  skein patch service web -p '{"spec":{"ports":[{"port":8080,"nodePort":30080}]}}'
  skein create ingress web --rule 'web.test/*=web:8080'`;

/** Waits until the node port, the load balancer and the Ingress of `WEB` answer at this host. */
export const untilServed = (
  run: (script: string) => Promise<string>,
  host: string,
): Promise<unknown> =>
  eventually(
    () =>
      run(
        `for port in 30080 8080 80; do curl -s -m 2 -o /dev/null -w '%{http_code} ' -H Host:web.test http://${host}:$port/ || true; done`,
      ),
    (codes) => codes.trim() === '200 200 200',
  );
