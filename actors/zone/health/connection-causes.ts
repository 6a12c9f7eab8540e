// Explains why a pod cannot connect to a host that its log or its variables name. Pure.

import type { Stored } from '../../kinds/kinds.ts';
import { lastingContainers } from '../../kinds/pod/lasting-containers.ts';
import { isPodReady } from '../../kinds/pod/pod-status.ts';
import { matchesLabels, selectorOfLabels } from '../../kinds/values/label-selectors.ts';
import { podAtAddress } from '../../objects/federation/local-endpoints.ts';
import type { Remedy, Subject } from '../../objects/health/finding.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { isWithin } from '../../objects/routing/foreign-addresses.ts';
import { networkOf } from '../../objects/routing/zone-network.ts';
import { closestTo } from '../../values/spelling.ts';
import {
  isLoopback,
  referencesOf,
  serviceAt,
  type HostReference,
  type Variable,
} from './symptoms/dependencies.ts';
import {
  editRemedy,
  patchRemedy,
  runRemedy,
  targetOf,
  templateRemedy,
} from './symptoms/remedies.ts';
import { subjectOf, subjectText, type Observations, type Problem } from './symptoms/symptom.ts';
import { readyPodsOf } from './symptoms/traffic-explanations.ts';
import { isolationRemedy } from '../../kinds/pod/compose-pod.ts';

const NAMES_LIMIT = 8;
/** Isolation applies to all ports alike. */
const ANY_PORT = 1;

const CONNECTION_ERROR =
  /refused|timed? ?out|unreach|no route|(?:not|n't|unable to|failed to) (?:connect|resolve|translate)|connect(?:ion|\(\))? (?:to .* )?failed|not found in upstream|no such host|bad address|name or service|name resolution|UnknownHost|ENOTFOUND|EAI_AGAIN|waiting for/i;
/** How resolvers' errors name their host. */
const UNRESOLVED =
  /(?:not found in upstream|translate host name|bad address|lookup|ENOTFOUND|EAI_AGAIN|resolve(?: host)?:?|UnknownHostException:|server host) ["']?([\w.-]+)/gi;
const ADDRESS = /(?<![\w.-])([\w.-]{1,253}):(\d{2,5})\b/g;
const DOTTED_NAME = /(?<![\w.-])[\w-]{1,63}(?:\.[\w-]{1,63}){1,4}/g;

/** A pod whose container fails, and what that container has printed. */
export interface Suspect {
  readonly owner: Subject;
  readonly pod: Stored<'Pod'>;
  readonly container: string;
  readonly lines: readonly string[];
}

export type Cause = Required<Pick<Problem, 'why' | 'remedies'>>;

/** Where the user changes the reference. */
function correction(
  { owner }: Suspect,
  { variable }: { readonly variable?: Variable | undefined },
  text: string,
): Remedy {
  return variable === undefined
    ? { text: `${text}, in the configuration of ${subjectText(owner)}` }
    : editRemedy(`${text}, in the variable ${variable.name}`, variable.source ?? owner);
}

const portCorrection = (
  suspect: Suspect,
  reference: HostReference,
  port: number | undefined,
): Remedy =>
  correction(
    suspect,
    { variable: reference.portVariable ?? reference.variable },
    `Use the port ${port}`,
  );

function subjectPhrase({ host, port, variable, portVariable }: HostReference): string {
  const address = `${host}${port === undefined ? '' : `:${port}`}`;
  if (variable === undefined) return `its log names ${address}`;
  return portVariable === undefined || port === undefined
    ? `its variable ${variable.name} names ${address}`
    : `its variables ${variable.name} and ${portVariable.name} name ${address}`;
}

function missingService(suspect: Suspect, reference: HostReference, view: ObjectView): Cause {
  const services = view
    .list('Service', suspect.owner.namespace)
    .filter(
      ({ spec }) => !matchesLabels(selectorOfLabels(spec?.selector), suspect.pod.metadata.labels),
    );
  const names = services.map(({ metadata }) => metadata.name);
  const meant =
    closestTo(reference.host, names, (name) => name) ?? (names.length === 1 ? names[0] : undefined);
  const others = names.length === 0 ? '' : `, only ${names.slice(0, NAMES_LIMIT).join(', ')}`;
  return {
    why: `${subjectPhrase(reference)}, but this namespace has no such Service${others}`,
    remedies: [
      correction(
        suspect,
        reference,
        `Name ${meant ?? 'the right Service'}, or SERVICE.NAMESPACE for one in another namespace`,
      ),
      { text: `Create the Service ${reference.host}` },
    ],
  };
}

function serviceCause(
  suspect: Suspect,
  reference: HostReference,
  service: Stored<'Service'>,
  seen: Observations,
): Cause | undefined {
  const { metadata, spec: { ports = [], clusterIP, type } = {} } = service;
  const { port = ports[0]?.port } = reference;
  const [target] = readyPodsOf(service, seen.view);
  if (port === undefined || type === 'ExternalName' || target === undefined) return undefined;
  const isHeadless = clusterIP === 'None';
  const { targetPort = port } = ports.find((one) => one.port === port) ?? {};
  const declared = lastingContainers(target.spec).flatMap((one) => one.ports ?? []);
  const mapped =
    declared.find(({ name }) => name === targetPort)?.containerPort ?? Number(targetPort);
  if (isHeadless && mapped !== port && reference.port !== undefined)
    return {
      why: `${subjectPhrase(reference)}, but Service ${metadata.name} is headless, so that port is not translated to its targetPort ${mapped}`,
      remedies: [portCorrection(suspect, reference, mapped)],
    };
  if (!isHeadless && !ports.some((one) => one.port === port))
    return {
      why: `${subjectPhrase(reference)}, but Service ${metadata.name} has only the port ${ports.map((one) => one.port).join(', ')}`,
      remedies: [portCorrection(suspect, reference, ports[0]?.port)],
    };
  const policies = seen.refusingPolicies(suspect.pod, target, mapped);
  if (policies.length === 0) return undefined;
  const check = [
    'why',
    `pod/${target.metadata.name}`,
    '--from',
    suspect.pod.metadata.name,
    '--port',
    String(mapped),
  ];
  return {
    why: `${policies.join(', ')} keeps it from Service ${metadata.name} at port ${port}`,
    remedies: [
      runRemedy(
        `${isolationRemedy(suspect.pod, target) ?? 'Allow that connection in the policy'}. This shows the rules`,
        metadata.namespace,
        ...check,
      ),
    ],
  };
}

/** A pod that uses the resolver of its machine cannot look up Services. */
function resolverCause(
  { owner, pod: { spec } }: Suspect,
  reference: HostReference,
): Cause | undefined {
  const { hostNetwork, dnsPolicy = 'ClusterFirst' } = spec ?? {};
  const isOfMachine =
    dnsPolicy === 'Default' || (hostNetwork === true && dnsPolicy === 'ClusterFirst');
  if (!isOfMachine || !/[a-z]/i.test(reference.host)) return undefined;
  const better = hostNetwork === true ? 'ClusterFirstWithHostNet' : 'ClusterFirst';
  return {
    why: `${subjectPhrase(reference)}, but with ${hostNetwork === true ? 'hostNetwork and ' : ''}dnsPolicy ${dnsPolicy} the pod uses the resolver of its machine, which knows no Service`,
    remedies: [
      templateRemedy(`Set dnsPolicy to ${better}`, `Use ${better}`, owner, { dnsPolicy: better }),
    ],
  };
}

/** The pods of a StatefulSet that look each other up as POD.SERVICE before they become ready. */
function unpublishedPeer(
  { owner }: Suspect,
  reference: HostReference,
  view: ObjectView,
): Cause | undefined {
  const [name = '', serviceName = ''] = reference.host.split('.');
  const peer = view.get('Pod', owner.namespace, name);
  const service = view.get('Service', owner.namespace, serviceName);
  if (peer === undefined || service === undefined) return undefined;
  const subject = subjectOf('Service', service);
  const phrase = subjectPhrase(reference);
  if (peer.spec?.subdomain !== serviceName)
    return {
      why: `${phrase}, but that name exists only if the serviceName of its StatefulSet is ${serviceName}`,
      remedies: [{ text: `Create the StatefulSet again with serviceName: ${serviceName}` }],
    };
  if (isPodReady(peer) || service.spec?.publishNotReadyAddresses === true) return undefined;
  return {
    why: `${phrase}, but Service ${serviceName} publishes only the names of ready pods`,
    remedies: [
      patchRemedy('Publish all names', 'Set publishNotReadyAddresses', subject, {
        spec: { publishNotReadyAddresses: true },
      }),
    ],
  };
}

/** The pod behind a pod's address, a Service's address, or SERVICE.NAMESPACE. */
function podBehind(host: string, { view, records }: Observations): Stored<'Pod'> | undefined {
  const [, name = '', namespace = ''] = /^([^.]+)\.([^.]+)(?:\.svc\b.*)?$/.exec(host) ?? [];
  const service =
    view.get('Service', namespace, name) ?? view.listLeadingTo('Service', { address: host })[0];
  return service === undefined
    ? podAtAddress(view, networkOf(records), host)
    : readyPodsOf(service, view)[0];
}

/** Names nothing of the other namespace but what the suspect's log or variables have. */
function isolationCause(
  { pod }: Suspect,
  reference: HostReference,
  seen: Observations,
): Cause | undefined {
  const target = podBehind(reference.host, seen);
  if (target === undefined || target.metadata.namespace === pod.metadata.namespace)
    return undefined;
  const declared = lastingContainers(target.spec).flatMap(({ ports = [] }) => ports);
  const port = reference.port ?? declared[0]?.containerPort ?? ANY_PORT;
  const text = isolationRemedy(pod, target);
  if (text === undefined || seen.refusingPolicies(pod, target, port).length === 0) return undefined;
  return {
    why: `${subjectPhrase(reference)}, but connections to that namespace are dropped`,
    remedies: [{ text }],
  };
}

function causeOf(
  suspect: Suspect,
  reference: HostReference,
  seen: Observations,
): Cause | undefined {
  const { view, records } = seen;
  const { owner, pod } = suspect;
  const { host, port } = reference;
  if (isLoopback(host)) {
    const isOwn = lastingContainers(pod.spec).some(({ ports = [] }) =>
      ports.some((one) => one.containerPort === port),
    );
    const meant = view
      .list('Service', owner.namespace)
      .find(({ spec }) => spec?.ports?.some((one) => one.port === port));
    return isOwn || meant === undefined
      ? undefined
      : {
          why: `${subjectPhrase(reference)}, which is the pod itself; Service ${meant.metadata.name} has that port`,
          remedies: [
            correction(suspect, reference, `Name ${meant.metadata.name} instead of ${host}`),
          ],
        };
  }
  const network = networkOf(records);
  if (isWithin(network.pods, host) && podAtAddress(view, network, host) === undefined)
    return {
      why: `${subjectPhrase(reference)}, the address of a pod that is gone: the program has resolved a name once, or was given that address`,
      remedies: [
        runRemedy(
          'Restart it. To prevent a repeat, let it connect to a Service with a cluster IP',
          owner.namespace,
          'rollout',
          'restart',
          targetOf(owner),
        ),
      ],
    };
  const service = serviceAt(pod, host, view);
  if (service === 'missing') return missingService(suspect, reference, view);
  if (service === undefined) return unpublishedPeer(suspect, reference, view);
  return (
    resolverCause(suspect, reference) ??
    unpublishedPeer(suspect, reference, view) ??
    serviceCause(suspect, reference, service, seen)
  );
}

/** Only for a container that has reported a failed connection, or nothing at all. */
export function connectionCause(suspect: Suspect, seen: Observations): Cause | undefined {
  const { pod, lines } = suspect;
  const text = lines.filter((line) => CONNECTION_ERROR.test(line)).join('\n');
  if (text === '' && lines.length > 0) return undefined;
  const logged: readonly HostReference[] = [
    ...[...text.matchAll(UNRESOLVED)].map(([, host]) => ({ host: host!, port: undefined })),
    ...[...text.matchAll(ADDRESS)]
      .map(([, host, port]) => ({ host: host!, port: Number(port) }))
      // Such a word may be anything, as in `errno:111`.
      .filter(({ host }) => serviceAt(pod, host, seen.view) !== 'missing'),
  ];
  const isLogged = ({ host }: HostReference): boolean => text.split(/[^\w.-]/).includes(host);
  const configured = referencesOf(pod, seen.view).filter(
    (one) => one.variable?.source?.kind !== 'Secret' || isLogged(one),
  );
  // Many programs have variables for services that they do not need, so a host that the log lacks must be a Service.
  const others = configured.filter(
    (one) => !isLogged(one) && typeof serviceAt(pod, one.host, seen.view) === 'object',
  );
  const elsewhere = [
    ...logged,
    ...(text.match(DOTTED_NAME) ?? []).map((host) => ({ host, port: undefined })),
    ...configured,
  ];
  for (const reference of [...configured.filter(isLogged), ...logged, ...others]) {
    const cause = causeOf(suspect, reference, seen);
    if (cause !== undefined) return cause;
  }
  return elsewhere
    .values()
    .map((reference) => isolationCause(suspect, reference, seen))
    .find((cause) => cause !== undefined);
}
