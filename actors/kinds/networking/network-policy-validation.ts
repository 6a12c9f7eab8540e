// Validates a NetworkPolicy.

import type {
  IPBlock,
  NetworkPolicy,
  NetworkPolicyPeer,
  NetworkPolicyPort,
} from 'kubernetes-types/networking/v1.d.ts';
import { CIDR_PROBLEM, cidrContains, parseCidr } from '../../values/cidr.ts';
import { forbidden, invalid, required, type FieldError } from '../rules/field-errors.ts';
import { oneOf, portNumberOrName, validateLabelSelector } from '../rules/field-rules.ts';

type Errors = readonly FieldError[];

const POLICY_TYPES = ['Egress', 'Ingress'];
/** The most rules, and the most peers with selectors, in one policy. Each is evaluated against the cluster's pods. */
const POLICY_LIMIT = 1_000;

function sizesOf({ spec }: Readonly<NetworkPolicy>): Readonly<Record<string, number>> {
  const { ingress = [], egress = [] } = spec ?? {};
  const peers = [
    ...ingress.flatMap(({ from }) => from ?? []),
    ...egress.flatMap(({ to }) => to ?? []),
  ];
  return {
    rules: ingress.length + egress.length,
    'peers with selectors': peers.filter(({ ipBlock }) => ipBlock === undefined).length,
  };
}

/** A stored policy that is above a limit may stay as large as it is. */
export function validatePolicySize(
  next: Readonly<NetworkPolicy>,
  old: Readonly<NetworkPolicy> = {},
): Errors {
  const before = sizesOf(old);
  return Object.entries(sizesOf(next))
    .filter(([what, count]) => count > Math.max(POLICY_LIMIT, before[what]!))
    .map(([what, count]) =>
      forbidden('spec', `has ${count} ${what}, and the limit is ${POLICY_LIMIT}: split the policy`),
    );
}

export function validateNetworkPolicy({ spec }: Readonly<NetworkPolicy>): Errors {
  const { podSelector, ingress = [], egress = [], policyTypes = [] } = spec ?? {};
  const errors = [
    ...validateLabelSelector('spec.podSelector', podSelector),
    ...ingress.flatMap(({ ports, from }, i) =>
      validateRule(`spec.ingress[${i}]`, ports, from, 'from'),
    ),
    ...egress.flatMap(({ ports, to }, i) => validateRule(`spec.egress[${i}]`, ports, to, 'to')),
  ];
  if (policyTypes.length > POLICY_TYPES.length) {
    const detail = 'may not specify more than two policyTypes';
    return [...errors, invalid('spec.policyTypes', policyTypes, detail)];
  }
  return [
    ...errors,
    ...policyTypes.flatMap((type, i) => oneOf(`spec.policyTypes[${i}]`, type, POLICY_TYPES)),
  ];
}

const validateRule = (
  path: string,
  ports: readonly NetworkPolicyPort[] = [],
  peers: readonly NetworkPolicyPeer[] = [],
  direction: 'from' | 'to',
): Errors => [
  ...ports.flatMap((port, i) => validatePort(port, `${path}.ports[${i}]`)),
  ...peers.flatMap((peer, i) => validatePeer(peer, `${path}.${direction}[${i}]`)),
];

function validatePort(
  { protocol, port, endPort }: Readonly<NetworkPolicyPort>,
  path: string,
): Errors {
  const errors = [
    ...oneOf(`${path}.protocol`, protocol, ['SCTP', 'TCP', 'UDP']),
    ...(port === undefined ? [] : portNumberOrName(`${path}.port`, port)),
  ];
  if (endPort === undefined) return errors;
  const at = `${path}.endPort`;
  if (port === undefined) {
    return [...errors, invalid(at, endPort, 'may not be specified when `port` is not specified')];
  }
  if (typeof port === 'string') {
    return [...errors, invalid(at, endPort, 'may not be specified when `port` is non-numeric')];
  }
  if (endPort < port) {
    errors.push(invalid(at, endPort, 'must be greater than or equal to `port`'));
  }
  return [...errors, ...portNumberOrName(at, endPort)];
}

function validatePeer(peer: Readonly<NetworkPolicyPeer>, path: string): Errors {
  const { podSelector, namespaceSelector, ipBlock } = peer;
  const selectors = { podSelector, namespaceSelector };
  const given = Object.entries(selectors).filter(([, selector]) => selector !== undefined);
  const errors = given.flatMap(([field, selector]) =>
    validateLabelSelector(`${path}.${field}`, selector),
  );
  if (ipBlock === undefined) {
    return given.length === 0 ? [required(path, 'must specify a peer')] : errors;
  }
  const both = forbidden(path, 'may not specify both ipBlock and another peer');
  return [
    ...errors,
    ...validateBlock(ipBlock, `${path}.ipBlock`),
    ...(given.length > 0 ? [both] : []),
  ];
}

function validateBlock({ cidr, except = [] }: Readonly<IPBlock>, path: string): Errors {
  if (cidr === '') return [required(`${path}.cidr`)];
  const block = parseCidr(cidr);
  if (block === undefined) return [invalid(`${path}.cidr`, cidr, CIDR_PROBLEM)];
  return except.flatMap((text, i) => {
    const at = `${path}.except[${i}]`;
    const inner = parseCidr(text);
    if (inner === undefined) return [invalid(at, text, CIDR_PROBLEM)];
    return cidrContains(block, inner) && inner.bits > block.bits
      ? []
      : [invalid(at, text, 'must be a strict subset of `cidr`')];
  });
}
