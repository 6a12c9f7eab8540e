// The supply of a running pod's images: from where a replacement would get them now, and on which nodes it would not. Pure.

import { z } from 'zod';
import type { StoreView } from '../../../consensus/index.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { parseImageReference } from '../../kinds/values/image-reference.ts';
import type { ObjectView } from '../objects.ts';
import { asReplacement, type TryPlacement } from '../scheduling/trial-placement.ts';
import { runsNatively } from './architecture.ts';
import { hasEngine, missingImages } from './node-images.ts';

type Pod = Stored<'Pod'>;
type Node = Stored<'Node'>;

export const imageSupplySchema = z.object({
  /** As the pod names it. */
  image: z.string(),
  policy: z.string(),
  /**
   * `registry`: it supplies the image. `denied` and `gone`: it refuses the pod, or lacks the image. `loaded`: the zone
   * stores the image. `local`: it was built or imported on the machine. `unknown`: the registry gave no verdict.
   */
  source: z.enum(['registry', 'denied', 'gone', 'loaded', 'local', 'unknown']),
  /** The registry's response, or why there was none. */
  why: z.string().optional(),
  /** The pod's Secret that the registry has refused; empty for other credentials. Absent if it had none. */
  login: z.string().optional(),
  /** Whether a replacement could get the image from the pod's machine, without a registry. */
  isShared: z.boolean(),
  /** Set if no other machine could serve it. Only checked for an image that no registry supplies. */
  isOnlyCopy: z.boolean().optional(),
  architectures: z.array(z.string()).readonly().optional(),
});
export type ImageSupply = Readonly<z.infer<typeof imageSupplySchema>>;

/** The report of one machine, which holds for all pods with the same images and credentials. */
export interface PodSupply {
  readonly node: string;
  readonly images: readonly ImageSupply[];
}

/** Undefined for a pod whose images were not checked. */
export type SupplyOf = (pod: Pod) => PodSupply | undefined;

export interface ImageObstacle {
  readonly why: string;
  readonly remedy: string;
}

export const isRefused = ({ source }: ImageSupply): boolean =>
  source === 'denied' || source === 'gone';

const LOAD = 'save it to a file, and run `skein images load FILE`';
/** The end of the name under which `skein deploy` stores a login. */
const COMPOSE_LOGIN = 'registry-login';

function renewal(namespace: string, registry: string, login: string): string {
  if (login === '') return "renew the zone's default pull secret, or the machines' credentials";
  return login.endsWith(COMPOSE_LOGIN)
    ? `run \`docker login ${registry}\`, and \`skein deploy --with-registry-auth\` in the project's folder`
    : `renew the login in Secret ${namespace}/${login}`;
}

/** Why no registry supplies the image. */
export function sourceProblem(
  namespace: string,
  { image: name, source, login, why }: ImageSupply,
): ImageObstacle {
  const { registry = '', tag } = parseImageReference(name) ?? {};
  const image = tag === undefined ? name : name.replace(/@.*/, '');
  if (source === 'loaded')
    return {
      why: `the loaded image ${image} has one copy`,
      remedy: 'bring up a second machine with containerd and free disk space, which copies it',
    };
  if (source === 'local')
    return { why: `the image ${image} is in no registry`, remedy: `push it, or ${LOAD}` };
  if (source === 'denied' && login !== undefined)
    return {
      why: `${registry} no longer accepts the login for the image ${image} (${why})`,
      remedy: `${renewal(namespace, registry, login)}. A login that expires needs a credential provider: see docs/guides/images.md`,
    };
  const verdict = source === 'gone' ? 'does not have' : 'does not have, or wants a login for,';
  const secret = source === 'gone' ? '' : 'add a pull secret, ';
  return {
    why: `${registry} ${verdict} the image ${image} (${why})`,
    remedy: `${secret}push the image, or ${LOAD}. \`skein deploy --pull always\` moves a Compose project to the present digests of its tags`,
  };
}

const architectureOfNode = (node: Node | undefined): string =>
  node?.status?.nodeInfo?.architecture ?? '';

export interface SupplyFacts {
  readonly view: ObjectView;
  readonly records: Pick<StoreView, 'get' | 'range'>;
  readonly tryPlacement: TryPlacement;
  readonly supplyOf: SupplyOf;
}

/** The machines that a pod's replacement cannot use. */
export interface Departure {
  readonly machines: readonly string[];
  /** A machine that stays still serves its images. One that leaves hands over only the loaded ones. */
  readonly fate: 'stays' | 'leaves' | 'lost';
}

/** The reasons for which a node may be unable to start the image. */
function nodeTests(
  { view, records }: SupplyFacts,
  pod: Pod,
  supply: ImageSupply,
  isServed: boolean,
): readonly (ImageObstacle & { readonly isUnfit: (node: Node) => boolean })[] {
  const { image, policy, source, architectures = [] } = supply;
  const lacks = (node: Node): boolean => missingImages(view, records, pod, node).includes(image);
  const runsOn = (node: Node | undefined): boolean =>
    architectures.some((one) => runsNatively(one, architectureOfNode(node)));
  const byArchitecture = {
    isUnfit: (node: Node) => architectureOfNode(node) !== '' && !runsOn(node),
    why: `the image ${image} exists only for ${architectures.join(', ')}`,
    remedy: `build it for all machines, or give the pod the nodeSelector kubernetes.io/arch: ${architectures[0]}`,
  };
  const byPolicy = {
    isUnfit: lacks,
    why: `the image ${image} has imagePullPolicy: Never`,
    remedy: `set imagePullPolicy: IfNotPresent. If no registry has the image, ${LOAD}`,
  };
  const bySource = { isUnfit: lacks, ...sourceProblem(pod.metadata.namespace, supply) };
  const isSupplied = source === 'registry' || source === 'unknown' || isServed;
  return [
    // A machine that runs an image of another architecture emulates it, and so may the others.
    ...(runsOn(view.get('Node', '', pod.spec?.nodeName ?? '')) ? [byArchitecture] : []),
    ...(policy === 'Never' ? [byPolicy] : isSupplied ? [] : [bySource]),
  ];
}

/** Why no new container of the pod could start, on any machine. */
export function restartObstacle(pod: Pod, supply: ImageSupply): ImageObstacle | undefined {
  if (supply.policy !== 'Always' || !isRefused(supply)) return undefined;
  const { why, remedy } = sourceProblem(pod.metadata.namespace, supply);
  return { why: `${why}, and imagePullPolicy is Always`, remedy };
}

/**
 * Why the pod's replacement may not get an image. The scheduler does not consider images, so one node that it may choose
 * is enough.
 */
export function imageObstacle(
  facts: SupplyFacts,
  pod: Pod,
  { machines, fate }: Departure,
): ImageObstacle | undefined {
  const { node: holder = '', images = [] } = facts.supplyOf(pod) ?? {};
  for (const supply of images) {
    const anywhere = restartObstacle(pod, supply);
    if (anywhere !== undefined) return anywhere;
    const losesCopy = fate === 'lost' || (fate === 'leaves' && supply.source !== 'loaded');
    const isGone = losesCopy && supply.isOnlyCopy === true && machines.includes(holder);
    for (const { isUnfit, why, remedy } of nodeTests(
      facts,
      pod,
      supply,
      supply.isShared && !isGone,
    )) {
      const unfit = new Set(
        facts.view
          .list('Node')
          .filter((node) => isNodeReady(node) && hasEngine(node) && isUnfit(node))
          .map(({ metadata }) => metadata.name)
          .filter((name) => !machines.includes(name)),
      );
      if (unfit.size === 0) continue;
      const [placed] = facts.tryPlacement({
        pods: [asReplacement(facts.view, pod)],
        isUsable: (name) => unfit.has(name),
      });
      if (placed?.node !== undefined)
        return { why: `its replacement could not start on ${placed.node}: ${why}`, remedy };
    }
  }
  return undefined;
}
