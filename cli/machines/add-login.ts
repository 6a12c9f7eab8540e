// Signs this computer in to the cluster of a machine, as its administrator.

import { hostname, userInfo } from 'node:os';
import { logIn } from '../access/logging-in.ts';
import type { Terminal } from '../shell/terminal.ts';
import { loginNameOf } from './add-plan.ts';
import type { Inspected } from './inspection.ts';
import { sshSponsor } from './sponsor.ts';
import type { Connections } from './ssh.ts';
import { inviteAdministrator } from './zone-founding.ts';

export interface LoginTarget {
  readonly connections: Connections;
  readonly kubeconfig: string | undefined;
}

/** A link has the peer's public address. A computer in the machines' VPN may reach only the internal one. */
async function reachableLink(
  link: string,
  { remote }: Inspected,
  { reaches }: Connections,
): Promise<string> {
  const { origin } = new URL(link);
  const isReached = (server: string): Promise<boolean> => {
    const { hostname: host, port } = new URL(server);
    return reaches({ host: host.replaceAll(/[[\]]/g, ''), port: Number(port || 443) });
  };
  if (await isReached(origin)) return link;
  const members = await sshSponsor(remote).members();
  const internal = members.find(({ status }) => status.publicApi === origin)?.status.api;
  return internal && (await isReached(internal)) ? link.replace(origin, internal) : link;
}

/** An earlier login is replaced only if it is of the same cluster. */
export async function signInAt(
  terminal: Terminal,
  machine: Inspected,
  { connections, kubeconfig }: LoginTarget,
): Promise<void> {
  const link = await inviteAdministrator(machine, loginNameOf(userInfo().username, hostname()));
  await logIn(terminal, {
    link: await reachableLink(link, machine, connections),
    file: kubeconfig,
  });
}
