// The dependencies of a pod: the hosts that its variables name, and the Services that these are. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import { matchesLabels, selectorOfLabels } from '../../../kinds/values/label-selectors.ts';
import type { Subject } from '../../../objects/health/finding.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { CLUSTER_DOMAIN } from '../../../objects/routing/cluster-addresses.ts';
import { parseAddress } from '../../../values/cidr.ts';
import { subjectOf } from './symptom.ts';

/** The most variables of a pod that are examined. */
const VARIABLES_LIMIT = 200;

const USUAL_PORTS: Readonly<Record<string, number>> = {
  amqp: 5672,
  http: 80,
  https: 443,
  mongodb: 27_017,
  mysql: 3306,
  postgres: 5432,
  postgresql: 5432,
  redis: 6379,
};

type Pod = Stored<'Pod'>;

export interface Variable {
  readonly name: string;
  readonly value: string;
  /** The Secret or ConfigMap that has the value. A value from a Secret must never be shown. */
  readonly source?: Subject;
}

export interface HostReference {
  readonly host: string;
  readonly port: number | undefined;
  /** Absent for a host in a log. */
  readonly variable?: Variable;
  /** Set if the port has a variable of its own. */
  readonly portVariable?: Variable | undefined;
}

/** The variables of all containers, with the values that their Secrets and ConfigMaps have now. */
export function variablesOf(
  { metadata: { namespace }, spec }: Pod,
  view: ObjectView,
): readonly Variable[] {
  const entriesOf = (kind: 'Secret' | 'ConfigMap', name: string | undefined): readonly Variable[] =>
    Object.entries((name && view.get(kind, namespace, name)?.data) || {}).map(([key, text]) => ({
      name: key,
      value: kind === 'Secret' ? Buffer.from(text, 'base64').toString() : text,
      source: { kind, namespace, name: name! },
    }));
  return [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
    .flatMap(({ env = [], envFrom = [] }): readonly Variable[] => [
      ...env.flatMap(({ name, value = '', valueFrom: { secretKeyRef, configMapKeyRef } = {} }) => {
        const reference = secretKeyRef ?? configMapKeyRef;
        if (reference === undefined) return { name, value };
        return entriesOf(secretKeyRef ? 'Secret' : 'ConfigMap', reference.name)
          .filter((one) => one.name === reference.key)
          .map((one) => ({ ...one, name }));
      }),
      ...envFrom.flatMap(({ secretRef, configMapRef, prefix = '' }) =>
        entriesOf(secretRef ? 'Secret' : 'ConfigMap', (secretRef ?? configMapRef)?.name).map(
          (one) => ({ ...one, name: prefix + one.name }),
        ),
      ),
    ])
    .slice(0, VARIABLES_LIMIT);
}

const URL_START =
  /^(?:jdbc:)?([a-z]{1,20})[a-z\d+.-]{0,20}:\/\/(?:[^/\s]{0,300}@)?([\w.-]{1,253})(?::(\d{1,5}))?/;
const HOST_AND_PORT = /^([a-z\d][\w.-]{0,252})(?::(\d{1,5}))?$/i;
/** Names such as DB_HOST and PGHOST, but not those of the program's own address. */
const NAMES_HOST =
  /^(?!(?:HOST|HOSTNAME|SERVER)$|.*(?:BIND|LISTEN|ALLOWED|VIRTUAL)).*(?:HOST|HOSTNAME|SERVER|ADDR|ADDRESS)$/;

export function referencesOf(pod: Pod, view: ObjectView): readonly HostReference[] {
  const variables = variablesOf(pod, view);
  return variables.flatMap((variable): readonly HostReference[] => {
    const [, scheme = '', host, port] = URL_START.exec(variable.value) ?? [];
    if (host !== undefined) return [{ host, port: Number(port) || USUAL_PORTS[scheme], variable }];
    const [, plain, own] =
      (NAMES_HOST.test(variable.name) && HOST_AND_PORT.exec(variable.value)) || [];
    const portName = variable.name.replace(/HOST(NAME)?$/, 'PORT');
    const portVariable =
      own === undefined
        ? variables.find(({ name }) => name === portName && name !== variable.name)
        : undefined;
    const given = Number(own ?? portVariable?.value) || undefined;
    return plain === undefined ? [] : [{ host: plain, port: given, variable, portVariable }];
  });
}

export const isLoopback = (host: string): boolean =>
  /^(localhost|127\.[\d.]+|::1|0\.0\.0\.0)$/.test(host);

/** The Service of the pod's namespace with this name or cluster IP. `missing` if the name could only be that of one. */
export function serviceAt(
  pod: Pod,
  name: string,
  view: ObjectView,
): Stored<'Service'> | 'missing' | undefined {
  const { namespace } = pod.metadata;
  const host = name.toLowerCase().replace(/\.$/, '');
  const isOwn = (service: Stored<'Service'>): boolean => service.metadata.namespace === namespace;
  if (parseAddress(host) !== undefined)
    return view.listLeadingTo('Service', { address: host }).find(isOwn);
  const suffix = ['', '.svc', `.svc.${CLUSTER_DOMAIN}`]
    .map((end) => `.${namespace}${end}`)
    .find((end) => host.endsWith(end));
  const short = suffix === undefined ? host : host.slice(0, -suffix.length);
  // A pod of a StatefulSet is POD.SERVICE.
  const found =
    view.get('Service', namespace, suffix === undefined ? short : short.split('.').at(-1)!) ??
    view.listLeadingTo('Service', { dnsAlias: short }).find(isOwn);
  const isKnown =
    isLoopback(host) ||
    [
      pod.metadata.name,
      pod.spec?.hostname,
      ...(pod.spec?.hostAliases ?? []).flatMap(({ hostnames }) => hostnames),
    ].includes(host);
  return found ?? (isKnown || short.includes('.') ? undefined : 'missing');
}

/** The Services that the pod's variables name, apart from its own. */
export const dependenciesOf = (pod: Pod, view: ObjectView): readonly Subject[] =>
  referencesOf(pod, view).flatMap(({ host }) => {
    const service = serviceAt(pod, host, view);
    return typeof service !== 'object' ||
      matchesLabels(selectorOfLabels(service.spec?.selector), pod.metadata.labels)
      ? []
      : subjectOf('Service', service);
  });
