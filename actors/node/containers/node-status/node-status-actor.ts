// The actor that keeps this peer's Node up to date. It writes only when something changed.

import { isDeepStrictEqual } from 'node:util';
import { spawnLoop, type Actor } from '../../../../runtime/index.ts';
import type { IngressReadiness } from '../../../objects/ingress/ingress-readiness.ts';
import type { Objects } from '../../../objects/objects.ts';
import type { PluginDevices } from '../devices/extended/plugin-devices.ts';
import type { ContainerDriver } from '../driver/container-driver.ts';
import { reportedNode, type NodeReport } from './node-report.ts';
import type { Pressure } from '../pressure/signals.ts';

const ENGINE_POLL_INTERVAL_MS = 15_000;
const RETRY_MS = 1_000;

export interface NodeStatusOptions {
  readonly name: string;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  readonly driver: Pick<ContainerDriver, 'engine' | 'images'>;
  readonly devices?: Pick<PluginDevices, 'counts' | 'watchCounts'> | undefined;
}

type EngineStatusUpdate = Omit<NodeReport, 'pressures' | 'ingress'>;

export type NodeStatusMessage =
  | { readonly type: 'shutdown' }
  /** Images were pulled, and other peers wait to see them. */
  | { readonly type: 'images' }
  | { readonly type: 'pressures'; readonly pressures: ReadonlySet<Pressure> }
  | { readonly type: 'ingress'; readonly ingress: IngressReadiness | undefined };

interface Report {
  /** Merges a change into the report, and has it written. */
  readonly update: (change: Partial<NodeReport>) => void;
  readonly pollEngine: () => void;
}

export const nodeStatusActor: Actor<NodeStatusMessage, Report, NodeStatusOptions> = {
  start: (options, { spawn }) => {
    const { name, objects, driver, devices } = options;
    const hasEngine = driver.images !== undefined;
    let report: NodeReport = {
      pressures: undefined,
      images: undefined,
      isEngineAway: hasEngine ? undefined : false,
    };
    const writer = spawnLoop(spawn, 'write', {
      // Somebody may have overwritten this peer's values.
      watch: ({ wake }) => [
        objects.view.watch(['Node'], ({ key }) => {
          if (key.name === name) wake();
        }),
        ...(devices === undefined ? [] : [devices.watchCounts(wake)]),
      ],
      step: ({ clock }) =>
        writeStatus(
          options,
          { ...report, ...(devices && { devices: devices.counts() }) },
          clock.wallMs(),
        ),
    });
    const update: Report['update'] = (change) => {
      report = { ...report, ...change };
      writer.wake();
    };
    const pollEngine = async (): Promise<number> => {
      update(await queryEngine(driver, report));
      return ENGINE_POLL_INTERVAL_MS;
    };
    const engine = hasEngine ? spawnLoop(spawn, 'engine', { step: pollEngine }) : undefined;
    return { update, pollEngine: () => engine?.wake() };
  },
  receive: (report, message) => {
    const { update, pollEngine } = report;
    if (message.type === 'images') pollEngine();
    else if (message.type === 'shutdown') update({ isShuttingDown: true });
    else if (message.type === 'pressures') update({ pressures: message.pressures });
    else update({ ingress: message });
    return report;
  },
};

/** An engine that is down still has its images, so the last known list stays. */
async function queryEngine(
  { engine, images }: NodeStatusOptions['driver'],
  known: NodeReport,
): Promise<EngineStatusUpdate> {
  const [engineInfo, listed] = await Promise.all([engine?.(), images?.list()]);
  return {
    engine: engineInfo?.ok === true ? engineInfo.value : known.engine,
    images: listed?.ok === true ? listed.value : known.images,
    isEngineAway: engineInfo?.ok === false,
  };
}

/** Each write is based on the newest revision of the Node. Resolves with the delay of a retry. */
async function writeStatus(
  { objects, name }: NodeStatusOptions,
  report: NodeReport,
  nowMs: number,
): Promise<number | undefined> {
  const node = objects.view.get('Node', '', name);
  if (node === undefined) return undefined;
  const object = reportedNode(node, report, nowMs);
  if (isDeepStrictEqual(object, node)) return undefined;
  const written = await objects.write([{ type: 'update', kind: 'Node', object }]);
  return written.ok ? undefined : RETRY_MS;
}
