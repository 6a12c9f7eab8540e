// The CustomResourceDefinition of ClusterNetworkPolicy, a kind that projects around Kubernetes share. Users may replace
// it.

import type {
  CustomResourceDefinition,
  JSONSchemaProps,
} from 'kubernetes-types/apiextensions/v1.d.ts';
import type { WrittenSchema } from '../../../kinds/custom/structural-schema.ts';

const ITEMS_LIMIT = 25;

type Properties = Readonly<Record<string, WrittenSchema>>;

const text = (description: string, more: WrittenSchema = {}): WrittenSchema => ({
  type: 'string',
  description,
  ...more,
});

const fields = (
  description: string,
  properties: Properties,
  required: string[],
): WrittenSchema => ({
  type: 'object',
  description,
  properties,
  ...(required.length > 0 && { required }),
});

/** Exactly one of the fields must be set. */
const oneOf = (description: string, properties: Properties): WrittenSchema => ({
  ...fields(description, properties, []),
  minProperties: 1,
  maxProperties: 1,
});

const list = (description: string, items: WrittenSchema, minItems = 0): WrittenSchema => ({
  type: 'array',
  description,
  maxItems: ITEMS_LIMIT,
  ...(minItems > 0 && { minItems }),
  items,
});

const labels = (description: string): WrittenSchema => ({
  ...fields(
    description,
    {
      matchLabels: {
        type: 'object',
        description: 'Labels that must all be present, with these values.',
        additionalProperties: { type: 'string' },
      },
      matchExpressions: {
        type: 'array',
        description: 'Label requirements that must all be met.',
        items: fields(
          'A requirement for one label.',
          {
            key: text('The label key.'),
            operator: text("How the label's value is compared.", {
              enum: ['In', 'NotIn', 'Exists', 'DoesNotExist'],
            }),
            values: {
              type: 'array',
              description: 'The values for In and NotIn.',
              items: { type: 'string' },
            },
          },
          ['key', 'operator'],
        ),
      },
    },
    [],
  ),
  'x-kubernetes-map-type': 'atomic',
});

const pods: Properties = {
  namespaces: labels('All pods of the namespaces with these labels.'),
  pods: fields(
    'Pods with these labels, in namespaces with these labels.',
    {
      namespaceSelector: labels('The namespaces. Empty for all.'),
      podSelector: labels('The pods. Empty for all.'),
    },
    ['podSelector'],
  ),
};

const portNumber = (description: string): WrittenSchema => ({
  type: 'integer',
  format: 'int32',
  minimum: 1,
  maximum: 65_535,
  description,
});

const port = (protocol: string): WrittenSchema => ({
  ...fields(
    `Connections by ${protocol}.`,
    {
      destinationPort: oneOf('The destination port.', {
        number: portNumber('A single port.'),
        range: {
          ...fields(
            'A range of ports.',
            { start: portNumber('The first port.'), end: portNumber('The last port.') },
            ['start', 'end'],
          ),
          'x-kubernetes-validations': [
            { rule: 'self.start < self.end', message: 'start must be less than end' },
          ],
        },
      }),
    },
    [],
  ),
  minProperties: 1,
});

const rules = (
  peers: 'from' | 'to',
  peerFields: Properties,
  validations: WrittenSchema = {},
): WrittenSchema =>
  list('The first rule that matches a connection applies.', {
    ...fields(
      'An action for matching connections.',
      {
        name: text('A descriptive name.', { maxLength: 100 }),
        action: text('Accept, Deny, or Pass, which leaves the decision to the next tier.', {
          enum: ['Accept', 'Deny', 'Pass'],
        }),
        [peers]: list(
          'The peers of the connection. One of them must match.',
          oneOf('One type of peer.', peerFields),
          1,
        ),
        protocols: list(
          'Protocols and ports. If empty, all match.',
          oneOf('A protocol, or a named port.', {
            tcp: port('TCP'),
            udp: port('UDP'),
            sctp: port('SCTP'),
            destinationNamedPort: text('The name of a port of the destination pod.'),
          }),
          1,
        ),
      },
      ['action', peers],
    ),
    ...validations,
  });

/** A named port has a different number in each pod, and no meaning outside pods. */
const NAMES_FOR_PODS: WrittenSchema = {
  'x-kubernetes-validations': [
    {
      rule: '!has(self.protocols) || !self.protocols.exists(one, has(one.destinationNamedPort)) || self.to.all(end, has(end.namespaces) || has(end.pods))',
      message: 'only pods have named ports: use a port number for nodes and networks',
    },
  ],
};

const outside: Properties = {
  nodes: labels('The machines whose Nodes have these labels.'),
  networks: {
    ...list(
      'CIDR ranges, such as 10.0.0.0/8. They also match the addresses of pods.',
      {
        type: 'string',
        maxLength: 43,
        'x-kubernetes-validations': [
          { rule: 'isCIDR(self)', message: 'must be a CIDR range, such as 10.0.0.0/8' },
        ],
      },
      1,
    ),
    'x-kubernetes-list-type': 'set',
  },
  domainNames: {
    ...list('Not supported.', { type: 'string', maxLength: 255 }),
    'x-kubernetes-validations': [
      { rule: 'false', message: 'domain names are not supported: use networks instead' },
    ],
  },
};

const spec = fields(
  'Which connections are allowed or denied.',
  {
    tier: text(
      'Admin is evaluated before NetworkPolicies. Baseline applies where no NetworkPolicy selects a pod.',
      {
        enum: ['Admin', 'Baseline'],
      },
    ),
    priority: {
      type: 'integer',
      format: 'int32',
      minimum: 0,
      maximum: 1_000,
      description: 'Policies with lower values are evaluated first.',
    },
    subject: oneOf('The pods to which the policy applies.', pods),
    ingress: rules('from', pods),
    egress: rules('to', { ...pods, ...outside }, NAMES_FOR_PODS),
  },
  ['tier', 'priority', 'subject'],
);

const condition = fields(
  'A condition.',
  {
    type: text('The type of the condition.'),
    status: text('The status of the condition.', { enum: ['True', 'False', 'Unknown'] }),
    reason: text('A machine-readable reason.'),
    message: text('A human-readable message.'),
    lastTransitionTime: text('When the status last changed.', { format: 'date-time' }),
    observedGeneration: {
      type: 'integer',
      format: 'int64',
      description: 'The generation on which the condition is based.',
    },
  },
  ['type', 'status', 'reason', 'message', 'lastTransitionTime'],
);

export const clusterPolicyDefinition: CustomResourceDefinition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: {
    name: 'clusternetworkpolicies.policy.networking.k8s.io',
    annotations: {
      'api-approved.kubernetes.io':
        'https://github.com/kubernetes-sigs/network-policy-api/pull/347',
    },
  },
  spec: {
    group: 'policy.networking.k8s.io',
    scope: 'Cluster',
    names: {
      kind: 'ClusterNetworkPolicy',
      listKind: 'ClusterNetworkPolicyList',
      plural: 'clusternetworkpolicies',
      singular: 'clusternetworkpolicy',
      shortNames: ['cnp'],
    },
    versions: [
      {
        name: 'v1alpha2',
        served: true,
        storage: true,
        subresources: { status: {} },
        additionalPrinterColumns: [
          { name: 'Tier', type: 'string', jsonPath: '.spec.tier' },
          { name: 'Priority', type: 'string', jsonPath: '.spec.priority' },
          { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
        ],
        schema: {
          // The published TypeScript types lack the schema fields with the `x-kubernetes-` prefix.
          openAPIV3Schema: fields(
            'A cluster-wide network policy for pods.',
            {
              apiVersion: { type: 'string' },
              kind: { type: 'string' },
              metadata: { type: 'object' },
              spec,
              status: fields(
                'The observed state of the policy.',
                {
                  conditions: {
                    type: 'array',
                    description: 'The conditions, one for each type.',
                    items: condition,
                    'x-kubernetes-list-type': 'map',
                    'x-kubernetes-list-map-keys': ['type'],
                  },
                },
                [],
              ),
            },
            ['spec'],
          ) as JSONSchemaProps,
        },
      },
    ],
  },
};
