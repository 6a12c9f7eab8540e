// The requests by which one peer directs the proxies of all zones during a planned stop, and reads what they have seen.
//
// Each request about a hold describes all of it and can be repeated, so a peer that missed one catches up with the next.

import { z } from 'zod';
import { HOLD_SECONDS_LIMIT } from '../../../kinds/core/service-annotations.ts';

export const HOLD_PROTOCOL = '/skein/holds/1';
/** A peer responds when its work is done, and after this time at the latest. */
export const POLL_TIMEOUT_MS = 1_000;
/** The most Services, pods or ports in a list. */
export const LIST_LIMIT = 100;
export const PROBES_LIMIT = 50;
export const PROBE_TIMEOUT_LIMIT_MS = 10_000;

const name = z.string().max(253);
const names = z.array(name).max(LIST_LIMIT).readonly();
const ports = z.array(z.int()).max(LIST_LIMIT).readonly();
const duration = z
  .number()
  .min(0)
  .max(HOLD_SECONDS_LIMIT * 1_000);

const hold = z.object({
  id: name,
  limitMs: duration,
  remainingMs: duration,
  /** Requests to these Services wait. */
  services: names,
  /**
   * If present, so do those to the rest of the namespace, except to other Compose projects than the one of this name.
   * Empty for a pod of no project.
   */
  project: name.optional(),
  /** The Services whose pods are replaced. `ports` are those on which the old pods listened. */
  awaited: z
    .array(z.object({ service: name, ports }))
    .max(LIST_LIMIT)
    .readonly(),
  /** The uids of the old pods. */
  stopped: names,
});
export type Hold = z.infer<typeof hold>;
export type AwaitedService = Hold['awaited'][number];

/** What the node of a deleted pod knows about it. */
const stoppingPod = z.object({
  uid: name,
  /** Whether the proxy sends requests to this pod, and to any pod of its namespace. */
  isRouted: z.boolean(),
  hasRoutes: z.boolean(),
  /** The TCP ports on which it listens; absent if that is unknown. */
  ports: ports.optional(),
});
export type StoppingPod = z.infer<typeof stoppingPod>;

const step = <Step extends string, Fields extends z.ZodRawShape>(value: Step, fields: Fields) =>
  z.object({ step: z.literal(value), namespace: name, ...fields });

export const holdRequest = z.discriminatedUnion('step', [
  /** Holds new requests, and is done when the running ones have ended. */
  step('hold', { hold }),
  /** Is done when the awaited Services answer again, as this peer routes them. */
  step('check', { hold }),
  /** Deletes this node's pods of these Services. */
  step('restart', { hold, clients: names }),
  /** Unless `isBack`, the awaited Services have not been stopped yet, or will not return. */
  step('release', { hold, isBack: z.boolean() }),
  /** Is done when no request to this pod is running. */
  step('drain', { services: names, pod: name }),
  /** The pauses of the last `withinMs`. The namespace is empty for all. */
  step('pauses', { withinMs: z.number() }),
  /** Counts the responses of a Service's pods. With `probe`, each node first sends requests to these pods of its own. */
  step('responses', {
    service: name,
    probe: z
      .object({
        pods: names,
        count: z.int().min(1).max(PROBES_LIMIT),
        timeoutMs: z.number().min(1).max(PROBE_TIMEOUT_LIMIT_MS),
      })
      .optional(),
  }),
]);
export type HoldRequest = z.infer<typeof holdRequest>;

/** A light peer lacks the pod's workload, so it lets its full peer direct the stop. The response comes after the drain. */
export const stopRequest = z.object({ step: z.literal('stop'), pod: stoppingPod });
export const stopResponse = z.object({ isDrained: z.boolean() });

const pause = z.object({
  namespace: name,
  /** Whether requests still wait, or their responses are still being counted. */
  isOpen: z.boolean(),
  /** The Services that were stopped, and get their requests from other pods and not from the proxy. */
  backends: names,
  waited: z.number(),
  longestWaitMs: z.number(),
  failed: z.number(),
  /** Requests that waited, and have had no response long after their release. */
  unanswered: z.number(),
  hasExpired: z.boolean(),
  /** The requests that were still running when a pod got its stop signal, and its Compose service or its name. */
  cut: z.object({ stopped: name, requests: z.number() }).optional(),
});
export type PauseReport = z.infer<typeof pause>;

const podResponses = z.object({
  pod: name,
  /** Who has counted: a proxy's worker, whose counts only grow, or a probe. */
  counter: z.string(),
  isProbe: z.boolean(),
  responses: z.number(),
  failures: z.number(),
  /** The requests in progress. */
  running: z.number().optional(),
});
export type PodResponses = z.infer<typeof podResponses>;

export const holdResponse = z.object({
  /** `busy`: requests still run, or a pod of this node still starts. `behind`: the peer knows of no pod that answers. */
  state: z.enum(['done', 'busy', 'behind']),
  /** For a drain or a hold: how many requests still run. */
  running: z.number().optional(),
  restarted: z
    .array(z.object({ service: name, uid: name, ports: ports.optional() }))
    .readonly()
    .optional(),
  pauses: z.array(pause).readonly().optional(),
  responses: z.array(podResponses).readonly().optional(),
});
export type HoldResponse = z.infer<typeof holdResponse>;

export const holdResponses = z.object({
  responses: z.array(holdResponse).readonly(),
  /** The machines and zones that did not respond. */
  missing: z.array(z.string()).readonly(),
});
export type HoldResponses = z.infer<typeof holdResponses>;
