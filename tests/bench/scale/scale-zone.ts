// Starts a preloaded zone on loopback: three voters, more full peers, a light peer, and a process with stand-ins.

import { startChild } from '../../../cli/machines/demo/child-peer.ts';
import { skein } from '../../e2e/cluster.ts';
import { fullPeerSettings, insist } from '../../e2e/small-zone.ts';
import { PROGRAM } from '../../program.ts';
import { somePorts } from '../../some-ports.ts';
import { serverOf, type ApiServer } from '../api/api-server.ts';
import { createZone, startMeasuredPeer, type MeasuredPeer } from './forked-peer.ts';
import type { ZoneSize } from './large-zone.ts';
import type { PeerTask } from './measured-peer.ts';

export interface ScaleZoneOptions {
  /** Each peer keeps its data in `directory`/NAME. */
  readonly directory: string;
  readonly size: ZoneSize;
  readonly fullPeers: number;
  /** Whether the measured peers write `directory`/NAME.cpuprofile when they stop. */
  readonly isProfiled: boolean;
}

export interface ScaleZone {
  readonly full: readonly MeasuredPeer[];
  /** The packaged program, as users start it. */
  readonly light: { readonly name: string; readonly pid: number };
  readonly standIns: MeasuredPeer;
  /** The API of the full peer that joined last. */
  readonly api: ApiServer;
}

/** Adds a function to `stops` for each process. */
export async function startScaleZone(
  { directory, size, fullPeers, isProfiled }: ScaleZoneOptions,
  stops: (() => Promise<unknown>)[],
): Promise<ScaleZone> {
  const taskOf = async (name: string): Promise<PeerTask> => {
    const [meshPort, apiPort] = (await somePorts(2)) as [number, number];
    return { name, directory, meshPort, apiPort, losesNodes: false };
  };
  const start = async (task: PeerTask): Promise<MeasuredPeer> => {
    const profile = [
      '--cpu-prof',
      '--cpu-prof-interval=4000',
      `--cpu-prof-dir=${directory}`,
      `--cpu-prof-name=${task.name}.cpuprofile`,
    ];
    const peer = await startMeasuredPeer(task, isProfiled ? profile : []);
    stops.push(peer.stop);
    return peer;
  };
  let task = await taskOf('full-1');
  await createZone(task, size);
  const full = [await start(task)];
  const kubeconfig = `${directory}/full-1/kubeconfig`;
  const ask = (words: readonly string[], input?: string) =>
    insist(() => skein(words, { KUBECONFIG: kubeconfig }, input));
  await ask(['create', '-f', '-'], fullPeerSettings(fullPeers));
  const token = (await ask(['token', 'create', '--uses=9000', '--ttl=24h'])).out.trim();
  const join = { address: `127.0.0.1:${task.meshPort}`, token };
  while (full.length < fullPeers) {
    task = { ...(await taskOf(`full-${full.length + 1}`)), join };
    full.push(await start(task));
  }

  const { name, meshPort, apiPort } = await taskOf('light');
  const listen = [`--mesh-listen=127.0.0.1:${meshPort}`, `--api-listen=127.0.0.1:${apiPort}`];
  const flags = [`--name=${name}`, `--data=${directory}/${name}`, '--driver=process', ...listen];
  const args = ['join', join.address, '--token=-', '--stop-pods', ...flags];
  const light = startChild({
    name,
    program: PROGRAM,
    args,
    input: token,
    logFile: `${directory}/${name}.log`,
  });
  stops.push(light.stop);
  await light.ready;

  const standIns = await start({
    ...(await taskOf('stand-ins')),
    join,
    standIns: size.standIns ?? 0,
  });
  const api = serverOf(kubeconfig, task.apiPort, []);
  stops.push(api.stop);
  return { full, light, standIns, api };
}
