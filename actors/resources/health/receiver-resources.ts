// API resources about alert receivers: those of a namespace, the internal targets that they may use, and tests.

import { z } from 'zod';
import { ok, type Result } from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { validateReceiverSpec } from '../../kinds/skein/alert-receiver.ts';
import { uidOfNamespace } from '../../objects/namespace-uid.ts';
import { isIpAddress } from '../../values/ip-addresses.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { testNotification } from '../../zone/health/notification.ts';
import {
  ALERT_SETTINGS,
  NAMESPACE_RECEIVERS,
  namespaceReceivers,
  namespaceReceiverSpec,
  RECEIVER_SECRET_TYPE,
  receiverRecords,
  restrictedReceiverOf,
  targetPolicyOf,
  type NamespaceReceiver,
} from '../../zone/health/receivers/namespace-receivers.ts';
import {
  allowedTargetsRecord,
  isAllowedEntry,
  mayReach,
  refusedTarget,
  targetOf,
} from '../../zone/health/receivers/receiver-targets.ts';
import { receiverOf, type Receiver } from '../../zone/health/receivers/receiver.ts';
import { apiVersion, refuse, reply, timeText } from '../extra-replies.ts';
import { parseSpec, writeRecords, zoneSettings, type SettingsObject } from '../zone-settings.ts';
import { nameCell, namespaceProblem, textAt } from './alert-dependencies.ts';
import type { AlertDependencies } from './alert-dependencies.ts';

const KIND = 'NamespaceReceiver';
const RECEIVERS_LIMIT = 5;
const TARGETS_LIMIT = 100;

function objectOf(key: string, { spec, namespace, by, createdAtMs, failure }: NamespaceReceiver) {
  const reached = failure === undefined ? 'Unknown' : failure === '' ? 'True' : 'False';
  return {
    kind: KIND,
    apiVersion,
    metadata: { name: key.split('/')[1], namespace, creationTimestamp: timeText(createdAtMs) },
    spec,
    status: { by, reached, message: failure ?? '' },
  };
}

/** What the receiver would reveal and the user may not read. */
function missingRight({ may, namespace }: ExtraRequest, secret?: string): string | undefined {
  const base = { verb: 'get', group: '', subresource: '', namespace, name: '' };
  const needed = {
    alerts: { ...base, verb: 'list', group: 'skein.dev', resource: 'alerts' },
    'logs of pods': { ...base, resource: 'pods', subresource: 'log' },
    ...(secret !== undefined && {
      [`Secret ${secret}`]: { ...base, resource: 'secrets', name: secret },
    }),
  };
  return Object.entries(needed).find(([, action]) => !may(action))?.[0];
}

/** Names are resolved and checked before each delivery. An address can be refused at once. */
function specProblem(
  { store, objects }: AlertDependencies,
  { secret, to, ...spec }: NamespaceReceiver['spec'],
  namespace: string,
): string | undefined {
  if (secret !== undefined && subdomainProblems(secret).length > 0) {
    return `spec.secret is "${secret}": write the name of a Secret in namespace ${namespace}`;
  }
  const [error] = validateReceiverSpec({
    ...spec,
    ...(to !== undefined && { to: [...to] }),
    ...(secret !== undefined && { secret: `${namespace}/${secret}` }),
  });
  if (error !== undefined) return `${error.path}: ${error.message}`;
  const target = spec.url === undefined ? undefined : targetOf(new URL(spec.url));
  if (target === undefined || !isIpAddress(target.host)) return undefined;
  const isAllowed = mayReach(target, target.host, targetPolicyOf(store.view, objects.view));
  return isAllowed ? undefined : refusedTarget(target);
}

async function createReceiver(deps: AlertDependencies, request: ExtraRequest) {
  const { store, objects, clock } = deps;
  const { namespace, body, user, behalf, query } = request;
  const name = nameCell(body);
  const spec = parseSpec(namespaceReceiverSpec.strict(), request);
  if (!spec.ok) return spec;
  const [nameProblem] = subdomainProblems(name);
  const problem =
    namespaceProblem(objects.view, namespace) ??
    (nameProblem && `metadata.name is "${name}": ${nameProblem}`) ??
    specProblem(deps, spec.value, namespace);
  if (problem !== undefined) return refuse('invalid', problem);
  const missing = missingRight(request, spec.value.secret);
  if (missing !== undefined) {
    const why = `a receiver is sent the ${missing} in namespace ${namespace}, which you may not read`;
    return refuse('forbidden', why);
  }
  const key = `${namespace}/${name}`;
  const others = namespaceReceivers(store.view, objects.view, namespace);
  if (others.has(key) || others.size >= RECEIVERS_LIMIT) {
    const why = others.has(key)
      ? `the receiver ${name} already exists: choose another name, or`
      : `namespace ${namespace} has ${RECEIVERS_LIMIT} receivers already:`;
    const doomed = others.has(key) ? name : 'NAME';
    return refuse('invalid', `${why} run skein delete namespacereceiver ${doomed} -n ${namespace}`);
  }
  const receiver: NamespaceReceiver = {
    spec: spec.value,
    namespace,
    namespaceUid: uidOfNamespace(objects.view, namespace),
    by: user.name,
    createdAtMs: clock.wallMs(),
  };
  if (query.has('dryRun')) return reply(objectOf(key, receiver));
  const put = receiverRecords.at(key).put(receiver);
  const written = await writeRecords(store, [put], behalf, `the receiver ${name}`);
  return written.ok ? reply(objectOf(key, receiver)) : written;
}

const receivers = (deps: AlertDependencies): ExtraResource => ({
  plural: NAMESPACE_RECEIVERS,
  singular: 'namespacereceiver',
  kind: KIND,
  description:
    'Like an AlertReceiver, for the alerts of its namespace only. It sends only to public addresses and to those ' +
    `that AlertSettings allow. \`secret\` names a Secret of the type \`${RECEIVER_SECRET_TYPE}\` in the namespace.`,
  namespaced: true,
  spec: namespaceReceiverSpec,
  verbs: ['get', 'list', 'create', 'delete'],
  columns: [
    { name: 'Name', type: 'string', cell: nameCell },
    { name: 'Type', type: 'string', cell: textAt('spec', 'type') },
    { name: 'By', type: 'string', cell: textAt('status', 'by') },
    { name: 'Reached', type: 'string', cell: textAt('status', 'reached') },
    { name: 'Message', type: 'string', cell: textAt('status', 'message') },
  ],
  handler: async (request) => {
    const { verb, namespace, name, behalf } = request;
    if (verb === 'create') return createReceiver(deps, request);
    const all = namespaceReceivers(deps.store.view, deps.objects.view, namespace);
    if (verb === 'list') {
      const items = [...all].map(([key, one]) => objectOf(key, one));
      return reply({ kind: `${KIND}List`, apiVersion, metadata: {}, items });
    }
    const key = `${namespace}/${name}`;
    const found = all.get(key);
    if (found === undefined) return refuse('not-found', `there is no receiver "${key}"`);
    if (verb === 'get' || request.query.has('dryRun')) return reply(objectOf(key, found));
    const deletion = { type: 'delete', key: receiverRecords.at(key).key } as const;
    const written = await writeRecords(deps.store, [deletion], behalf, `the receiver ${name}`);
    return written.ok ? reply(objectOf(key, found)) : written;
  },
});

/** Sends a test notification to a receiver from this peer. */
async function sendTest(
  { clock, notify, source }: AlertDependencies,
  receiver: Result<Receiver>,
  { body, user }: ExtraRequest,
  kind: string,
) {
  if (!receiver.ok) return receiver;
  const name = textAt('spec', 'receiver')(body);
  const isBeat = receiver.value.type === 'heartbeat';
  const notice = isBeat ? undefined : testNotification(source(), user.name, clock.wallMs());
  const told = await notify(receiver.value, notice, new AbortController().signal);
  if (told.ok) return reply({ kind, apiVersion, metadata: { name }, status: { told: true } });
  // A receiver's error is not a server error of this API.
  return refuse('invalid', `failed to notify ${name}: ${told.error.message}`);
}

const tests = (deps: AlertDependencies): ExtraResource => ({
  plural: 'alerttests',
  singular: 'alerttest',
  kind: 'AlertTest',
  description: 'Sends a test notification to the AlertReceiver `spec.receiver`.',
  verbs: ['create'],
  handler: (request) => {
    const { view } = deps.objects;
    const name = textAt('spec', 'receiver')(request.body);
    const object = view.get('AlertReceiver', '', name);
    if (object === undefined) return refuse('not-found', `there is no AlertReceiver "${name}"`);
    return sendTest(deps, receiverOf(object, view), request, 'AlertTest');
  },
});

const namespaceTests = (deps: AlertDependencies): ExtraResource => ({
  plural: 'namespacealerttests',
  singular: 'namespacealerttest',
  kind: 'NamespaceAlertTest',
  description: 'Sends a test notification to the NamespaceReceiver `spec.receiver`.',
  namespaced: true,
  verbs: ['create'],
  handler: (request) => {
    const { store, objects } = deps;
    const key = `${request.namespace}/${textAt('spec', 'receiver')(request.body)}`;
    const found = namespaceReceivers(store.view, objects.view, request.namespace).get(key);
    if (found === undefined) return refuse('not-found', `there is no receiver "${key}"`);
    const receiver = restrictedReceiverOf(key, found, store.view, objects.view);
    return sendTest(deps, receiver, request, 'NamespaceAlertTest');
  },
});

const targetEntry = z
  .string()
  .max(260)
  .refine(isAllowedEntry, 'must be HOST, HOST:PORT or a range such as 10.1.0.0/24');

const alertSettingsSpec = z.object({ allowedTargets: z.array(targetEntry).max(TARGETS_LIMIT) });
export type AlertSettings = SettingsObject<{ spec: z.infer<typeof alertSettingsSpec> }>;

const settings = ({ store }: AlertDependencies): ExtraResource =>
  zoneSettings(store, {
    plural: ALERT_SETTINGS,
    singular: 'alertsetting',
    kind: 'AlertSettings',
    description: 'The internal targets to which the receivers of namespaces may send.',
    record: allowedTargetsRecord,
    spec: alertSettingsSpec,
    show: (): Pick<AlertSettings, 'spec'> => ({
      spec: { allowedTargets: allowedTargetsRecord.read(store.view)?.targets ?? [] },
    }),
    change: ({ allowedTargets }) => ok({ targets: allowedTargets }),
  });

export const receiverResources = (deps: AlertDependencies): readonly ExtraResource[] => [
  tests(deps),
  receivers(deps),
  namespaceTests(deps),
  settings(deps),
];
