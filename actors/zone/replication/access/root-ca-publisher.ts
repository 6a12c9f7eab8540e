// The controller that gives each namespace the ConfigMap with the API's CA certificate.

import type { ObjectView } from '../../../objects/objects.ts';
import { NO_PLAN, type Controller } from '../../duties/controller.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { contentPlan } from './namespace-content.ts';

const CONFIG_MAP = 'kube-root-ca.crt';

const namespacesIn = (view: ObjectView): readonly string[] =>
  view.list('Namespace').map(({ metadata }) => metadata.name);

/** `authority` returns the API's CA certificate in PEM; undefined in a log without one. */
export const rootCaPublisher = (authority: () => string | undefined): Controller => ({
  name: 'root-ca-certificate-publisher',
  writes: { ConfigMap: ['create', 'update'] },
  kinds: ['Namespace', 'ConfigMap'],
  keysOf: ({ kind, key }, view) => {
    if (kind === 'Namespace') return [key.name];
    if (key.name !== CONFIG_MAP) return [];
    // A rotation of the authority writes the ConfigMap in kube-system, and the other namespaces follow.
    return key.namespace === 'kube-system' ? namespacesIn(view) : [key.namespace];
  },
  allKeys: namespacesIn,
  reconcile: (view, namespace, moment) => {
    const certificate = authority();
    if (certificate === undefined) return NO_PLAN;
    const data = { 'ca.crt': certificate };
    const found = view.get('ConfigMap', namespace, CONFIG_MAP);
    if (found === undefined) {
      const given = { metadata: { name: CONFIG_MAP, namespace }, data };
      return contentPlan(view, 'ConfigMap', given, namespace, moment);
    }
    if (sameValue(found.data, data)) return NO_PLAN;
    return { writes: [{ type: 'update', kind: 'ConfigMap', object: { ...found, data } }] };
  },
});
