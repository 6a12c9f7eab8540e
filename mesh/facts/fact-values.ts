// Validates the facts (gossiped metadata) of other peers before they are read, since they are untrusted JSON. Pure.

import { z } from 'zod';
import type { NodeFacts } from '../mesh.ts';
import {
  PUBLIC_ADDRESSES_LIMIT,
  publishedReachabilitySchema,
} from '../federation/status-values.ts';

/** The longest name, address or label value. */
const TEXT_LIMIT = 512;

/** The most labels, taints or drivers of one peer. Kubernetes has no limit, but a fact needs one. */
export const LABELS_LIMIT = 128;
export const TAINTS_LIMIT = 32;
const DRIVERS_LIMIT = 8;

/** The most endpoints that one peer reports as not ready. */
export const UNREADY_LIMIT = 64;

/** The most peers whose log replicas one peer holds. */
const LOG_REPLICAS_LIMIT = 64;

/** The most networks that one peer reports as used. */
const NETWORKS_LIMIT = 64;

/** The most other zones that one peer reports on. */
const ZONES_LIMIT = 64;

/** The longest downtime that a peer may announce. */
const RETURN_LIMIT_MS = 60_000;

const text = z.string().max(TEXT_LIMIT);
const fraction = z.number().min(0).max(1);
const amounts = z.object({ cpu: text, memory: text, pods: text });

/**
 * The schema of each fact. A key without a schema comes from a later release, and is forwarded unchecked, as nothing
 * here reads it.
 */
const schemas: Readonly<Record<string, z.ZodType>> = {
  name: text.min(1),
  zone: text.min(1),
  labels: z.record(text, text).refine((labels) => Object.keys(labels).length <= LABELS_LIMIT),
  taints: z.array(z.object({ key: text, value: text.optional(), effect: text })).max(TAINTS_LIMIT),
  isCordoned: z.boolean(),
  drivers: z.array(text).max(DRIVERS_LIMIT),
  enforcesPolicies: z.boolean(),
  capacity: amounts,
  allocatable: amounts,
  allocated: z.object({
    cpuMillis: z.number().nonnegative(),
    memoryBytes: z.number().nonnegative(),
    pods: z.number().nonnegative(),
  }),
  load: z.object({ cpu: fraction, memory: fraction }),
  price: text,
  version: text,
  protocol: z.number().int().nonnegative(),
  api: text,
  publicApi: text,
  nodeAddress: text,
  publicAddresses: z.array(text).max(PUBLIC_ADDRESSES_LIMIT),
  podNetwork: z.object({ key: text.optional(), tunnelsReplicas: z.boolean().optional() }),
  usedNetworks: z.array(text).max(NETWORKS_LIMIT),
  keepsSeries: z.boolean(),
  isWitness: z.boolean(),
  isLight: z.boolean(),
  maxStateBytes: z.number().nonnegative(),
  returnsWithinMs: z.number().int().min(0).max(RETURN_LIMIT_MS),
  isStarting: z.boolean(),
  unready: z.array(text).max(UNREADY_LIMIT),
  logCopies: z
    .record(text, text)
    .refine((nodes) => Object.keys(nodes).length <= LOG_REPLICAS_LIMIT),
  refusedBy: z.array(text).max(ZONES_LIMIT),
  ties: z
    .record(text, publishedReachabilitySchema)
    .refine((links) => Object.keys(links).length <= ZONES_LIMIT),
} satisfies Record<keyof KnownFacts, z.ZodType>;

/** Without the index signature, so that the compiler reports a fact that has no schema. */
type KnownFacts = {
  [K in keyof NodeFacts as string extends K ? never : K]: NodeFacts[K];
};

/** Parses the value of a fact; undefined when it is not JSON or does not match the key's schema. */
export function readFact(key: string, json: string): unknown {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch {
    // An invalid value is ignored, which harms only the peer that published it.
    return undefined;
  }
  const schema = Object.hasOwn(schemas, key) ? schemas[key] : undefined;
  if (schema === undefined) return value ?? undefined;
  const read = schema.safeParse(value);
  return read.success ? read.data : undefined;
}
