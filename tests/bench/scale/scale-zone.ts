// Starts a preloaded zone on loopback: three voters, another full peer, a light peer, and a process with stand-ins.

import { startChild } from '../../../cli/demo/child-peer.ts';
import { skein } from '../../e2e/cluster.ts';
import { fullPeerSettings, insist } from '../../e2e/small-zone.ts';
import { PROGRAM } from '../../program.ts';
import { somePorts } from '../../some-ports.ts';
import { serverOf } from '../api/api-server.ts';
import type { ApiServer } from '../api/api-server.ts';
import { createZone, startMeasuredPeer } from './forked-peer.ts';
import type { MeasuredPeer } from './forked-peer.ts';
import type { ZoneSize } from './large-zone.ts';
import type { PeerTask } from './measured-peer.ts';

const FULL_PEERS = 4;

export interface ScaleZone {
  readonly full: readonly MeasuredPeer[];
  /** The packaged program, as users start it. It runs no pods. */
  readonly light: { readonly name: string; readonly pid: number };
  readonly standIns: MeasuredPeer;
  /** The API of the full peer that joined last. */
  readonly api: ApiServer;
}

/** Each peer keeps its data in `directory`/NAME. Adds a function to `stops` for each process. */
export async function startScaleZone(
  directory: string,
  size: ZoneSize,
  stops: (() => Promise<unknown>)[],
): Promise<ScaleZone> {
  const taskOf = async (name: string): Promise<PeerTask> => {
    const [meshPort, apiPort] = (await somePorts(2)) as [number, number];
    return { name, directory, meshPort, apiPort, losesNodes: false };
  };
  const start = async (task: PeerTask): Promise<MeasuredPeer> => {
    const peer = await startMeasuredPeer(task);
    stops.push(peer.stop);
    return peer;
  };
  let task = await taskOf('full-1');
  await createZone(task, size);
  const full = [await start(task)];
  const kubeconfig = `${directory}/full-1/kubeconfig`;
  const ask = (words: readonly string[], input?: string) =>
    insist(() => skein(words, { KUBECONFIG: kubeconfig }, input));
  await ask(['create', '-f', '-'], fullPeerSettings(FULL_PEERS));
  const token = (await ask(['token', 'create'])).out.trim();
  const join = { address: `127.0.0.1:${task.meshPort}`, token };
  while (full.length < FULL_PEERS) {
    task = { ...(await taskOf(`full-${full.length + 1}`)), join };
    full.push(await start(task));
  }

  const { name, meshPort, apiPort } = await taskOf('light');
  const listen = [`--mesh-listen=127.0.0.1:${meshPort}`, `--api-listen=127.0.0.1:${apiPort}`];
  const flags = [`--name=${name}`, `--data=${directory}/${name}`, '--driver=process', ...listen];
  const args = ['join', join.address, '--token=-', ...flags];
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
