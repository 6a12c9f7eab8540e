// Silences as API resources: those of the whole zone, and those that editors set in a namespace.

import type { Operation } from '../../../consensus/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { hash64 } from '../../kinds/values/stable-hash.ts';
import { uidOfNamespace } from '../../objects/namespace-uid.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { closestTo } from '../../values/spelling.ts';
import { RULE_NAMES } from '../../zone/health/rule-names.ts';
import { NAMESPACE_SILENCES, silenceRecords, silenceRequest } from '../../zone/health/silences.ts';
import { SILENCES, SILENCES_LIMIT, silencesIn, type Silence } from '../../zone/health/silences.ts';
import { namespacesWithRules } from '../../zone/health/user-rules/namespace-rules.ts';
import { rulesOfNamespace } from '../../zone/health/user-rules/namespace-rules.ts';
import { apiVersion, refuse, reply, timeText, type BuiltBy } from '../extra-replies.ts';
import { writeRecords } from '../zone-settings.ts';
import { nameCell, namespaceProblem, textAt } from './alert-dependencies.ts';
import type { AlertDependencies } from './alert-dependencies.ts';
import type { z } from 'zod';
import type { UserAction } from '../../objects/store/write-origin.ts';
import { SKEIN_GROUP } from '../../kinds/skein/placement.ts';

const NAMESPACE_SILENCES_LIMIT = 20;
const SILENCING_THE_ZONE: UserAction = {
  verb: 'create',
  group: SKEIN_GROUP,
  resource: SILENCES,
  subresource: '',
  namespace: '',
  name: '',
};

/** Why a silence could never match. `own` is the namespace of the request, if it has one. */
function unknownTarget(
  { rule, selector = '' }: Pick<Silence, 'rule' | 'selector'>,
  own: string,
  view: ObjectView,
): string | undefined {
  const [, selected] = /(?:^|,)\s*namespace\s*==?\s*([^,\s]+)/.exec(selector) ?? [];
  if (own !== '' && (selected ?? own) !== own) {
    return `a silence in namespace ${own} cannot select namespace ${selected}`;
  }
  if (selected !== undefined && view.get('Namespace', '', selected) === undefined) {
    return `there is no namespace "${selected}": skein get namespaces lists them`;
  }
  if (rule === undefined || RULE_NAMES.includes(rule)) return undefined;
  const names = [...(own === '' ? namespacesWithRules(view) : [own])].flatMap((namespace) =>
    rulesOfNamespace(view, namespace).rules.map(({ name }) => name),
  );
  if (names.includes(rule)) return undefined;
  const meant = closestTo(rule, [...RULE_NAMES, ...names], (name) => name);
  return `there is no rule "${rule}": ${meant === undefined ? 'skein alerts shows the rule of each alert' : `did you mean ${meant}?`}`;
}

function objectOf(kind: string, name: string, silence: Silence) {
  const { untilMs, setAtMs, by, namespace, namespaceUid: _uid, ...spec } = silence;
  const isNamespaced = kind !== 'AlertSilence';
  return {
    kind,
    apiVersion,
    metadata: { name, ...(isNamespaced && { namespace }), creationTimestamp: timeText(setAtMs) },
    spec: { ...spec, until: timeText(untilMs) },
    status: { by },
  };
}

export type SilenceObject = BuiltBy<typeof objectOf>;
export type SilenceRequest = z.input<typeof silenceRequest>;

const deletion = (name: string): Operation & { readonly key: string } => ({
  type: 'delete',
  key: silenceRecords.at(name).key,
});

async function createSilence(
  { store, objects: { view }, clock }: AlertDependencies,
  kind: string,
  { body, namespace, user, may, behalf }: ExtraRequest,
) {
  const parsed = silenceRequest.safeParse(body['spec']);
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    return refuse('invalid', `spec.${issue!.path.join('.')}: ${issue!.message}`);
  }
  const isNamespaced = kind !== 'AlertSilence';
  const problem =
    (isNamespaced ? namespaceProblem(view, namespace) : undefined) ??
    unknownTarget(parsed.data, namespace, view);
  if (problem !== undefined) return refuse('invalid', problem);
  const setAtMs = clock.wallMs();
  const neighbours = [...silencesIn(store.view, view)].filter(
    ([, one]) => (one.namespace ?? '') === namespace,
  );
  const expired = neighbours.filter(([, { untilMs }]) => untilMs <= setAtMs);
  const limit = isNamespaced ? NAMESPACE_SILENCES_LIMIT : SILENCES_LIMIT;
  if (neighbours.length - expired.length >= limit) {
    return refuse('invalid', `there are ${limit} silences already: end some of them`);
  }
  const { seconds, ...meant } = parsed.data;
  // The selector names the namespace too, for clients that list all silences and know only that field.
  const own = isNamespaced && {
    selector: [`namespace=${namespace}`, meant.selector?.trim() || []].flat().join(','),
    namespace,
    namespaceUid: uidOfNamespace(view, namespace),
    isForAllReceivers: may(SILENCING_THE_ZONE),
  };
  const untilMs = setAtMs + seconds * 1_000;
  const silence: Silence = { ...meant, ...own, untilMs, setAtMs, by: user.name };
  const hash = hash64(JSON.stringify(silence)).slice(0, 8);
  const name = isNamespaced ? `${namespace}.${hash}` : hash;
  const writes = [
    silenceRecords.at(name).put(silence),
    // Without receivers, no notifier deletes them.
    ...expired.slice(0, NAMESPACE_SILENCES_LIMIT).map(([key]) => deletion(key)),
  ];
  const written = await writeRecords(store, writes, behalf, 'the silence');
  return written.ok ? reply(objectOf(kind, name, silence)) : written;
}

function silenceResource(
  deps: AlertDependencies,
  names: Pick<ExtraResource, 'plural' | 'singular' | 'kind' | 'description' | 'namespaced'>,
): ExtraResource {
  const { store, objects, clock } = deps;
  const { kind, namespaced = false } = names;
  return {
    ...names,
    spec: silenceRequest,
    verbs: ['get', 'list', 'create', 'delete'],
    columns: [
      { name: 'Name', type: 'string', cell: nameCell },
      { name: 'Rule', type: 'string', cell: textAt('spec', 'rule') },
      { name: 'About', type: 'string', cell: textAt('spec', 'name') },
      { name: 'Until', type: 'string', cell: textAt('spec', 'until') },
      { name: 'By', type: 'string', cell: textAt('status', 'by') },
      { name: 'Why', type: 'string', cell: textAt('spec', 'why') },
    ],
    handler: async (request) => {
      const { verb, name, namespace, behalf } = request;
      if (verb === 'create') return createSilence(deps, kind, request);
      const isVisible = ({ namespace: its }: Silence): boolean =>
        !namespaced || (its !== undefined && [its, ''].includes(namespace));
      const items = [...silencesIn(store.view, objects.view)]
        .filter(([, one]) => one.untilMs > clock.wallMs() && isVisible(one))
        .map(([key, one]) => objectOf(kind, key, one));
      if (verb === 'list') return reply({ kind: `${kind}List`, apiVersion, metadata: {}, items });
      const found = items.find(({ metadata }) => metadata.name === name);
      if (found === undefined) return refuse('not-found', `there is no silence "${name}"`);
      if (verb === 'get') return reply(found);
      const written = await writeRecords(store, [deletion(name)], behalf, 'the silence');
      return written.ok ? reply(found) : written;
    },
  };
}

export const silenceResources = (deps: AlertDependencies): readonly ExtraResource[] => [
  silenceResource(deps, {
    plural: SILENCES,
    singular: 'alertsilence',
    kind: 'AlertSilence',
    description:
      'Suppresses notifications for `seconds`, for the alerts that match `rule`, `name` (an object ' +
      'or a machine) and `selector`. `why` records the reason.',
  }),
  silenceResource(deps, {
    plural: NAMESPACE_SILENCES,
    singular: 'namespacesilence',
    kind: 'NamespaceSilence',
    description:
      'Like an AlertSilence, for the alerts of its namespace only. It applies to the receivers of the zone only if its author may create AlertSilences.',
    namespaced: true,
  }),
];
