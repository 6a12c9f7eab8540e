// The actor that reports the supply of this machine's images, and the survey that asks the machines of some pods.

import { z } from 'zod';
import type { Mesh } from '../../../mesh/index.ts';
import {
  formatAddress,
  mapConcurrently,
  question,
  receiverChecksOf,
} from '../../../runtime/index.ts';
import type { Actor, ActorRef, ActorSystem, Clock, Protocol } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { imageSupplySchema } from '../../objects/images/image-supply.ts';
import type { ImageSupply, PodSupply, SupplyOf } from '../../objects/images/image-supply.ts';
import { engineImages, hasEngine } from '../../objects/images/node-images.ts';
import { isServing } from '../../objects/maintenance/workloads.ts';
import { memberOfNode } from '../../objects/node-member.ts';
import type { ObjectView } from '../../objects/objects.ts';

type Pod = Stored<'Pod'>;

/** The age of a registry's verdict that a waiting user accepts, and that periodic checks accept. */
export const FRESH_MS = 10_000;
export const PERIODIC_MS = 3_600_000;
/**
 * For a whole survey, and longer than a registry may take to respond. Checks that take longer go on, and the next survey
 * finds their verdicts cached.
 */
const SURVEY_TIMEOUT_MS = 10_000;
/** A larger survey accepts older verdicts, which keeps it below five requests a second however often it is repeated. */
const AGE_PER_POD_MS = 200;
const REQUESTS_LIMIT = 64;

/** It names only a pod: the machine uses that pod's own credentials. */
const request = z.object({ namespace: z.string(), name: z.string(), maxAgeMs: z.number() });
type SupplyRequest = Readonly<z.infer<typeof request>>;

interface SupplyMessage extends SupplyRequest {
  readonly type: 'check';
  /** Null if the machine has no such pod, or the check has failed. */
  readonly replyTo: ActorRef<readonly ImageSupply[] | null>;
}

interface Checked extends Pick<SupplyMessage, 'replyTo'> {
  readonly type: 'checked';
  readonly images: readonly ImageSupply[] | null;
}

export const supplyProtocol: Protocol<SupplyMessage> = {
  path: 'image-supply',
  lane: 'control',
  messages: { check: { faultOf: question(request) } },
};

export interface SupplySource {
  readonly check: (request: SupplyRequest) => Promise<readonly ImageSupply[] | null>;
}

export const supplyActor: Actor<SupplyMessage | Checked, SupplySource, SupplySource> = {
  mailboxLimit: 1_000,
  ...receiverChecksOf(supplyProtocol),
  start: (source) => source,
  receive: (source, message, ctx) => {
    const { replyTo } = message;
    if (message.type === 'checked') replyTo.tell(message.images);
    else
      ctx.run(
        () => source.check(message),
        (outcome) => ({ type: 'checked', images: outcome.ok ? outcome.value : null, replyTo }),
      );
    return source;
  },
};

export interface SupplySurveyDependencies {
  readonly system: Pick<ActorSystem, 'ask' | 'ref'>;
  readonly mesh: Pick<Mesh, 'self' | 'member' | 'memberNamed'>;
  readonly objects: { readonly view: ObjectView };
  readonly clock: Clock;
}

/** Pods with the same key get their images in the same way. */
const supplyKey = (view: ObjectView, pod: Pod): string => {
  const { initContainers = [], containers, imagePullSecrets, serviceAccountName } = pod.spec!;
  const policies = [...initContainers, ...containers].map((one) => one.imagePullPolicy);
  const { namespace } = pod.metadata;
  const images = engineImages(view, pod);
  return JSON.stringify([namespace, images, policies, imagePullSecrets, serviceAccountName]);
};

/** Asks one machine for each set of ready pods with the same images and credentials. */
export async function surveySupply(
  { system, mesh, objects: { view }, clock }: SupplySurveyDependencies,
  pods: readonly Pod[],
  maxAgeMs: number,
): Promise<SupplyOf> {
  const samples = new Map<string, { readonly pod: Pod; readonly peer: string }>();
  for (const pod of pods.filter(isServing)) {
    const node = view.get('Node', '', pod.spec?.nodeName ?? '');
    if (node === undefined || !hasEngine(node) || engineImages(view, pod).length === 0) continue;
    const { peer, status } = memberOfNode(view, mesh, node.metadata.name) ?? {};
    if (peer !== undefined && (peer === mesh.self || status === 'alive'))
      samples.set(supplyKey(view, pod), { pod, peer });
  }
  const untilMs = clock.monotonicMs() + SURVEY_TIMEOUT_MS;
  const ageMs = Math.max(maxAgeMs, samples.size * AGE_PER_POD_MS);
  const ask = async ({ metadata: { namespace, name } }: Pod, peer: string): Promise<unknown> => {
    const leftMs = untilMs - clock.monotonicMs();
    if (leftMs <= 0) return undefined;
    const response = await system.ask<SupplyMessage, readonly ImageSupply[] | null>(
      system.ref<SupplyMessage>(formatAddress({ peer, path: supplyProtocol.path })),
      (replyTo) => ({ type: 'check', namespace, name, maxAgeMs: ageMs, replyTo }),
      leftMs,
    );
    return response.ok ? response.value : undefined;
  };
  const reports = await mapConcurrently(
    [...samples],
    REQUESTS_LIMIT,
    async ([key, { pod, peer }]): Promise<readonly [string, PodSupply]> => {
      const node = pod.spec!.nodeName!;
      const why = `${node} did not check it in time`;
      const images =
        imageSupplySchema.array().safeParse(await ask(pod, peer)).data ??
        engineImages(view, pod).map(
          (image) => ({ image, policy: '', source: 'unknown', why, isShared: false }) as const,
        );
      return [key, { node, images }];
    },
  );
  const supplies = new Map(reports);
  return (pod) => (supplies.size === 0 ? undefined : supplies.get(supplyKey(view, pod)));
}
