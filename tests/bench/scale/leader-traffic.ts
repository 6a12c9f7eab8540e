// Measures what the leader sends for each write that every peer must receive, by the kernel's TCP counters.

import { execFileSync } from 'node:child_process';
import { json } from 'node:stream/consumers';
import type { ScaleZone } from './scale-zone.ts';
import type { PeerStatus } from '../../../actors/index.ts';

const [WRITES, WRITE_BYTES] = [300, 2_000];

const sentBytes = (pid: number): number =>
  execFileSync('ss', ['--tcp', '--info', '--numeric', '--processes', '--oneline'], {
    encoding: 'utf8',
  })
    .split('\n')
    .filter((line) => line.includes(`pid=${pid},`))
    .reduce((sum, line) => sum + Number(/bytes_acked:(\d+)/.exec(line)?.[1] ?? 0), 0);

export async function measureLeaderTraffic({
  api,
  full,
}: ScaleZone): Promise<{ readonly leader: string; readonly bytesPerWrite: number }> {
  const { status } = (await json(
    await api.open('GET', '/apis/skein.dev/v1/peerstatuses/self'),
  )) as PeerStatus;
  const { name: leader, pid } = full.find(({ name }) => name === status.leader)!;
  const before = sentBytes(pid);
  for (let write = 0; write < WRITES; write++) {
    const metadata = { annotations: { text: String(write).padEnd(WRITE_BYTES, 'x') } };
    await api.ask(
      'PATCH',
      '/api/v1/namespaces/team-0/services/app-0',
      { metadata },
      'application/merge-patch+json',
    );
  }
  return { leader, bytesPerWrite: Math.round((sentBytes(pid) - before) / WRITES) };
}
