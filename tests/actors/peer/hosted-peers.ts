// Peers in the test's own process, with real files and sockets.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hostPeer, type HostedPeer, type HostOptions } from '../../../actors/index.ts';
import { createSystemClock, SkeinError } from '../../../runtime/index.ts';
import { somePorts } from '../../some-ports.ts';
import { createRingLogger } from '../../runtime/simulator/ring-logger.ts';

export interface HostedPeers {
  /** Holds the data directory of each peer, under the peer's name. */
  readonly root: string;
  readonly running: HostedPeer[];
  readonly optionsOf: (name: string, over?: Partial<HostOptions>) => HostOptions;
  readonly start: (name: string, over?: Partial<HostOptions>) => Promise<HostedPeer>;
  /** The error of a start that must fail. */
  readonly refused: (over: Partial<HostOptions>, name?: string) => Promise<SkeinError>;
}

/** Call it inside `describe`. The peers stop after the suite. */
export function useHostedPeers(): HostedPeers {
  const root = mkdtempSync(join(tmpdir(), 'skein-host-'));
  const running: HostedPeer[] = [];
  after(async () => {
    await Promise.all(running.map((peer) => peer.stop()));
    rmSync(root, { recursive: true, force: true });
  });

  const optionsOf: HostedPeers['optionsOf'] = (name, over = {}) => ({
    name,
    dataDirectory: join(root, name),
    meshListen: { host: '127.0.0.1', port: 0 },
    apiListen: { host: '127.0.0.1', port: 0 },
    labels: { 'topology.kubernetes.io/zone': `rack-${name}` },
    taints: [],
    drivers: ['process'],
    log: createRingLogger(createSystemClock(), 100),
    ...over,
  });
  const start: HostedPeers['start'] = async (name, over = {}) => {
    const [mesh, api] = (await somePorts(2)) as [number, number];
    const ports = {
      meshListen: { host: '127.0.0.1', port: mesh },
      apiListen: { host: '127.0.0.1', port: api },
    };
    const peer = await hostPeer(optionsOf(name, { ...ports, ...over }));
    running.push(peer);
    return peer;
  };
  const refused: HostedPeers['refused'] = (over, name = 'x') =>
    hostPeer(optionsOf(name, over)).then(
      () => assert.fail('the peer started'),
      (error: unknown) => {
        assert.ok(error instanceof SkeinError, String(error));
        return error;
      },
    );
  return { root, running, optionsOf, start, refused };
}
