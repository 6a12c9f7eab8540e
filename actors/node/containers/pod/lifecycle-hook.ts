// Runs a container's postStart and preStop hooks.

import { wait, type Clock } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ContainerAction } from './container-steps.ts';
import type { PodEvent } from './pod-events.ts';
import { specOf, type PodLifecycle } from './pod-state.ts';
import { problemOf } from './probe-result.ts';
import { handlerTarget, type Prober, revealed } from './prober.ts';
import type { ObjectView } from '../../../objects/objects.ts';

interface Hooked {
  readonly pod: Stored<'Pod'>;
  readonly lifecycle: PodLifecycle;
  readonly prober: Prober;
  readonly objects: Pick<ObjectView, 'get'>;
}

/** A postStart hook has no timeout, so this is the longest time that a timer can count. */
const ENDLESS_MS = 2 ** 31 - 1;

export async function runHook(
  { pod, lifecycle, prober, objects }: Hooked,
  { name, id, kind, limitMs = ENDLESS_MS }: Extract<ContainerAction, { type: 'run-hook' }>,
  clock: Clock,
  signal: AbortSignal,
): Promise<PodEvent> {
  const ended = (problem: string | undefined, warning?: string): PodEvent => ({
    type: 'hook-ended',
    name,
    id,
    kind,
    problem,
    ...(warning === undefined ? {} : { warning }),
  });
  const spec = specOf(pod, name);
  const handler = spec?.lifecycle?.[kind];
  if (spec === undefined || handler === undefined || lifecycle.sandbox.type !== 'ready') {
    return ended(undefined);
  }
  if (handler.sleep !== undefined) {
    await wait(clock, Math.min(handler.sleep.seconds * 1_000, limitMs));
    return ended(undefined);
  }
  const target = handlerTarget(handler, limitMs, spec, id, lifecycle.sandbox.sandbox);
  if (!target.ok) return ended(target.error.message);
  const value = revealed(target.value, spec, { pod, objects });
  const asked = value.type === 'http' ? { ...value, isHook: true } : value;
  const outcome = await prober.probe(asked, signal);
  const isWarning = typeof outcome === 'object' && 'warning' in outcome;
  return ended(problemOf(outcome), isWarning ? outcome.warning : undefined);
}
