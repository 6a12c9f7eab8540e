// The clients of one session, and what their responses have said about zones.

import type { IncomingMessage } from 'node:http';
import { createClient, type Client } from './client.ts';
import { EXIT, refused } from '../shell/failure.ts';
import type { PeerAccess } from './kubeconfig/kubeconfig.ts';
import { portsOf } from './command-ports.ts';
import type { OpenPeer } from './login/zone-visit.ts';
import type { Terminal } from '../shell/terminal.ts';
import { ALL_ZONES_SERVER_NAME } from './zones/zone-choice.ts';

export function createClients(terminal: Terminal) {
  // The clients share their connections.
  const transport = portsOf(terminal).createTransport();
  const ports = { ...portsOf(terminal), createTransport: () => transport };
  const noted = new Set<string>();
  const seen = { knowsZones: false, isMerged: false, isPartial: false, code: EXIT.done as number };
  const note = (message: string): void => {
    // Each request of a command would repeat the same warning.
    if (noted.has(message)) return;
    noted.add(message);
    terminal.err(`${message}\n`);
  };
  const observe = (isAll: boolean, { headers }: IncomingMessage): void => {
    const zones = headers['skein-zones'];
    const missing = headers['skein-missing-zones'];
    seen.isMerged ||= zones?.includes(',') === true;
    seen.isPartial ||= missing?.includes('=unreachable') === true;
    if (!isAll) return;
    // A proxied stream, such as a pod's log, has only the headers of its source.
    seen.knowsZones ||= zones !== undefined;
    if (!seen.knowsZones) {
      throw refused(
        'This peer runs a release that cannot merge zones: upgrade it, or use --zone NAME.',
      );
    }
    if (missing !== undefined) {
      seen.code ||= missing.includes('=unreachable') ? EXIT.unreachable : EXIT.refused;
    }
  };
  const open = (peers: readonly PeerAccess[], mayMoveOn = true): Client => {
    const isAll = peers[0]!.zones === 'all' || peers[0]!.serverName === ALL_ZONES_SERVER_NAME;
    const onResponse = (response: IncomingMessage): void => observe(isAll, response);
    return createClient({ peers, mayMoveOn, note, onResponse, ports });
  };
  const openPeer: OpenPeer = (access) =>
    createClient({ peers: [access], mayMoveOn: false, note: () => undefined, ports });
  return { open, openPeer, note, seen, close: transport.close };
}

export type Clients = ReturnType<typeof createClients>;
