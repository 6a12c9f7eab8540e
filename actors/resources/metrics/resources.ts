// metrics.k8s.io: the current resource use of nodes and pods, for `kubectl top` and autoscalers. Nothing is stored.

import { failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource, ExtraResources } from '../../api/extra-resources.ts';
import { matchesFields, parseFieldSelector } from '../../kinds/values/field-selectors.ts';
import { kindDefinition } from '../../kinds/kind-table.ts';
import { matchesLabels, parseLabelSelector } from '../../kinds/values/label-selectors.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import {
  bytesQuantity,
  formatQuantity,
  quantityMillis,
  quantityUnits,
} from '../../values/quantity.ts';
import type { NodeUsage, UsageCollection } from '../../objects/metrics/node-usage.ts';

const group = 'metrics.k8s.io';
const version = 'v1beta1';
const apiVersion = `${group}/${version}`;

export interface MetricsDependencies {
  readonly view: Pick<ObjectView, 'get' | 'list'>;
  readonly usage: UsageCollection;
}

/** The used amounts as the API shows them. */
interface Usage {
  readonly cpu: string;
  readonly memory: string;
}

/** What the API shows besides the metadata: `usage` for a node, `containers` for a pod. */
interface Metered {
  readonly usage?: Usage;
  readonly containers?: readonly { readonly name: string; readonly usage: Usage }[];
}

interface MeteredKind<K extends 'Node' | 'Pod'> {
  readonly kind: K;
  /** The name of the object's node; empty for a pod that is not scheduled. */
  readonly nodeOf: (object: Stored<K>) => string;
  /** Undefined if its node has no data for it yet. */
  readonly metered: (object: Stored<K>, usage: NodeUsage) => Metered | undefined;
}

const NODES: MeteredKind<'Node'> = {
  kind: 'Node',
  nodeOf: ({ metadata }) => metadata.name,
  metered: (_node, usage) => ({ usage: shown(usage.node) }),
};

const PODS: MeteredKind<'Pod'> = {
  kind: 'Pod',
  nodeOf: ({ spec }) => spec?.nodeName ?? '',
  metered: ({ metadata }, { pods }) => {
    const containers = pods.get(metadata.uid);
    return (
      containers && { containers: containers.map((one) => ({ name: one.name, usage: shown(one) })) }
    );
  },
};

const shown = ({ cpuNanoCores, memoryBytes }: NodeUsage['node']): Usage => ({
  cpu: formatQuantity({ nanos: BigInt(Math.round(cpuNanoCores)), format: 'decimal' }),
  memory: bytesQuantity(memoryBytes),
});

export const metricsResources = (deps: MetricsDependencies): ExtraResources => [
  resource(deps, NODES),
  resource(deps, PODS),
];

function resource<K extends 'Node' | 'Pod'>(
  deps: MetricsDependencies,
  metered: MeteredKind<K>,
): ExtraResource {
  const { kind } = metered;
  const { plural, namespaced } = kindDefinition(kind).names;
  return {
    group,
    version,
    namespaced,
    plural,
    singular: '',
    kind: `${kind}Metrics`,
    verbs: ['get', 'list'],
    columns: [
      { name: 'Name', type: 'string', cell: ({ metadata }) => (metadata as { name: string }).name },
      { name: 'CPU', type: 'string', cell: (object) => `${sum(object, 'cpu', quantityMillis)}m` },
      {
        name: 'Memory',
        type: 'string',
        cell: (object) => bytesQuantity(sum(object, 'memory', quantityUnits)),
      },
      { name: 'Window', type: 'string', cell: ({ window }) => window as string },
    ],
    handler: async (request) => {
      const asked = select(deps.view, kind, request);
      if (!asked.ok) return asked;
      const items = await meter(deps.usage, metered, asked.value);
      if (request.name === '') {
        return ok({ body: { kind: `${kind}MetricsList`, apiVersion, metadata: {}, items } });
      }
      return items.length === 0 ? notFound(plural, request.name) : ok({ body: items[0] });
    },
  };
}

const sum = (metered: Metered, of: keyof Usage, read: (text: string) => number): number =>
  [metered, ...(metered.containers ?? [])].reduce(
    (all, { usage }) => all + (usage === undefined ? 0 : read(usage[of])),
    0,
  );

const notFound = (plural: string, name: string): Result<never> =>
  failed(new SkeinError('not-found', `${plural}.${group} "${name}" not found`));

/** Finds the requested objects by name or by selectors. Errors: not-found, invalid. */
function select<K extends 'Node' | 'Pod'>(
  view: MetricsDependencies['view'],
  kind: K,
  { namespace, name, query }: ExtraRequest,
): Result<readonly Stored<K>[]> {
  const definition = kindDefinition(kind);
  if (name !== '') {
    const found = view.get(kind, namespace, name);
    return found === undefined ? notFound(definition.names.plural, name) : ok([found]);
  }
  const labels = parseLabelSelector(query.get('labelSelector') ?? '');
  if (!labels.ok) return labels;
  const fields = parseFieldSelector(definition, query.get('fieldSelector') ?? '');
  if (!fields.ok) return fields;
  const all = view.list(kind, namespace === '' ? undefined : namespace);
  return ok(
    all.filter(
      (object) =>
        matchesLabels(labels.value, object.metadata.labels) &&
        matchesFields(definition, fields.value, object),
    ),
  );
}

/** Omits objects whose node does not answer or has no data for them. */
async function meter<K extends 'Node' | 'Pod'>(
  usage: UsageCollection,
  { kind, nodeOf, metered }: MeteredKind<K>,
  objects: readonly Stored<K>[],
): Promise<readonly unknown[]> {
  const usages = await usage.of(objects.map(nodeOf).filter((node) => node !== ''));
  return objects.flatMap((object) => {
    const known = usages.get(nodeOf(object));
    const found = known && metered(object, known);
    if (known === undefined || found === undefined) return [];
    const { name, namespace, labels = {} } = object.metadata;
    const taken = timestamp(known.takenAtMs);
    return [
      {
        kind: `${kind}Metrics`,
        apiVersion,
        metadata: {
          name,
          ...(namespace !== undefined && { namespace }),
          labels,
          creationTimestamp: taken,
        },
        timestamp: taken,
        window: `${(known.windowMs / 1_000).toFixed(3)}s`,
        ...found,
      },
    ];
  });
}
