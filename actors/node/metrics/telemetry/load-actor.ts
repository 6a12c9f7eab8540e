// Publishes this machine's load to the mesh: rounded, seldom, and only when it changed, so that an idle cluster is quiet.

import type { Mesh } from '../../../../mesh/index.ts';
import type { Actor } from '../../../../runtime/index.ts';
import { publishIntervalMs } from './publish-interval.ts';

const MEASURE_INTERVAL_MS = 5_000;
/** The load is rounded to this step, and published again only when it changed by more than one step. */
const step = 0.05;

export interface Load {
  /** The used part of the capacity, from 0 to 1. */
  readonly cpu: number;
  readonly memory: number;
}

/** The sum of what the pods on this node have requested. */
interface Held {
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  readonly pods: number;
}

export interface LoadOptions {
  readonly measure: () => Load;
  /** Undefined when no pods run here. */
  readonly allocated: () => Held | undefined;
  readonly mesh: Pick<Mesh, 'setFacts' | 'members'>;
}

interface PublishedLoad {
  readonly load: Load;
  readonly held: Held | undefined;
  readonly atMs: number;
}

type LoadMessage = { readonly type: 'measure' };
interface LoadState extends LoadOptions {
  readonly lastReported: PublishedLoad | undefined;
}

const rounded = (fraction: number): number =>
  Math.round(Math.round(fraction / step) * step * 100) / 100;

const hasMoved = (published: Load, now: Load): boolean =>
  Math.abs(published.cpu - now.cpu) > step || Math.abs(published.memory - now.memory) > step;

const isSameHeld = (one: Held | undefined, other: Held | undefined): boolean =>
  one?.cpuMillis === other?.cpuMillis &&
  one?.memoryBytes === other?.memoryBytes &&
  one?.pods === other?.pods;

export const loadActor: Actor<LoadMessage, LoadState, LoadOptions> = {
  start: (options, ctx) => {
    ctx.after('measure', 0, { type: 'measure' });
    return { ...options, lastReported: undefined };
  },
  receive: (state, _message, ctx) => {
    ctx.after('measure', MEASURE_INTERVAL_MS, { type: 'measure' });
    const { lastReported, mesh } = state;
    const atMs = ctx.clock.monotonicMs();
    const load = state.measure();
    const held = state.allocated();
    const isNew =
      lastReported === undefined ||
      hasMoved(lastReported.load, load) ||
      !isSameHeld(lastReported.held, held);
    const restMs =
      lastReported === undefined
        ? 0
        : lastReported.atMs + publishIntervalMs(mesh.members().length) - atMs;
    if (!isNew || restMs > 0) return state;
    mesh.setFacts({
      load: { cpu: rounded(load.cpu), memory: rounded(load.memory) },
      ...(held !== undefined && { allocated: held }),
    });
    return { ...state, lastReported: { load, held, atMs } };
  },
};
