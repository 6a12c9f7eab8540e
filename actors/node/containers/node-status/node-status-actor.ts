// The actor that keeps this peer's Node up to date. It writes only when something changed.

import { isDeepStrictEqual } from 'node:util';
import { unreachable, type Actor, type Context, type Result } from '../../../../runtime/index.ts';
import type { IngressReadiness } from '../../../objects/ingress/ingress-readiness.ts';
import type { Objects } from '../../../objects/objects.ts';
import type { ContainerDriver } from '../driver/container-driver.ts';
import { reportedNode, type NodeReport } from './node-report.ts';
import type { Pressure } from '../pressure/signals.ts';

const ENGINE_POLL_INTERVAL_MS = 15_000;
const RETRY_MS = 1_000;

export interface NodeStatusOptions {
  readonly name: string;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  readonly driver: Pick<ContainerDriver, 'engine' | 'images'>;
}

type EngineStatusUpdate = Omit<NodeReport, 'pressures' | 'ingress'>;

export type NodeStatusMessage =
  | { readonly type: 'pressures'; readonly pressures: ReadonlySet<Pressure> }
  | { readonly type: 'ingress'; readonly ingress: IngressReadiness | undefined }
  /** The Node has changed: somebody may have overwritten this peer's values. */
  | { readonly type: 'poll' }
  | { readonly type: 'ask-engine' }
  | { readonly type: 'engine'; readonly outcome: Result<EngineStatusUpdate> }
  | { readonly type: 'written'; readonly outcome: Result<unknown> };

interface NodeStatusState extends NodeStatusOptions {
  readonly report: NodeReport;
  readonly isWriting: boolean;
  readonly stop: () => void;
}

type ActorContext = Context<NodeStatusMessage>;

export const nodeStatusActor: Actor<NodeStatusMessage, NodeStatusState, NodeStatusOptions> = {
  start: (options, ctx) => {
    const { name, objects } = options;
    const stop = objects.view.watch(['Node'], ({ key }) => {
      if (key.name === name) ctx.self.tell({ type: 'poll' });
    });
    const hasEngine = options.driver.images !== undefined;
    if (hasEngine) ctx.self.tell({ type: 'ask-engine' });
    const isEngineAway = hasEngine ? undefined : false;
    const report = { pressures: undefined, images: undefined, isEngineAway };
    return { ...options, report, isWriting: false, stop };
  },
  receive: (state, message, ctx) => {
    const { report, driver } = state;
    switch (message.type) {
      case 'pressures':
        return writeStatus({ ...state, report: { ...report, pressures: message.pressures } }, ctx);
      case 'ingress':
        return writeStatus({ ...state, report: { ...report, ingress: message } }, ctx);
      case 'poll':
        return writeStatus(state, ctx);
      case 'ask-engine':
        ctx.run(
          () => queryEngine(driver, report),
          (outcome) => ({ type: 'engine', outcome }),
        );
        return state;
      case 'engine': {
        ctx.after('engine', ENGINE_POLL_INTERVAL_MS, { type: 'ask-engine' });
        const { outcome } = message;
        return outcome.ok
          ? writeStatus({ ...state, report: { ...report, ...outcome.value } }, ctx)
          : state;
      }
      case 'written': {
        const { ok: written } = message.outcome;
        if (!written) ctx.after('poll', RETRY_MS, { type: 'poll' });
        return written
          ? writeStatus({ ...state, isWriting: false }, ctx)
          : { ...state, isWriting: false };
      }
      default:
        return unreachable(message);
    }
  },
  stopped: ({ stop }) => stop(),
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

/** Only one write at a time, each based on the newest revision of the Node. */
function writeStatus(state: NodeStatusState, ctx: ActorContext): NodeStatusState {
  const { objects, name, report, isWriting } = state;
  const node = objects.view.get('Node', '', name);
  if (isWriting || node === undefined) return state;
  const object = reportedNode(node, report, ctx.clock.wallMs());
  if (isDeepStrictEqual(object, node)) return state;
  ctx.run(
    () => objects.write([{ type: 'update', kind: 'Node', object }]),
    (outcome) => ({ type: 'written', outcome }),
  );
  return { ...state, isWriting: true };
}
