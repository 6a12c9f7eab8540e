// The shapes of the kinds that Kubernetes does not have, in the notation of schema.generated.ts.

import { PLACEMENT_FIELDS } from '../skein/placement-fields.ts';

/** The field types, by definition name and then by property name. */
export const OWN_DEFINITIONS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'skein.dev/v1.AlertReceiver': {
    apiVersion: 'string',
    kind: 'string',
    metadata: 'meta.v1.ObjectMeta',
    spec: 'skein.dev/v1.AlertReceiverSpec',
    status: 'skein.dev/v1.AlertReceiverStatus',
  },
  'skein.dev/v1.AlertReceiverSpec': {
    from: 'string',
    secret: 'string',
    severity: 'string',
    to: 'string[]',
    type: 'string',
    url: 'string',
    withLogs: 'boolean',
  },
  'skein.dev/v1.AlertReceiverStatus': {
    conditions: 'meta.v1.Condition[] list=map:type patch=merge key=type',
  },
  'skein.dev/v1.Placement': {
    apiVersion: 'string',
    kind: 'string',
    metadata: 'meta.v1.ObjectMeta',
    spec: 'skein.dev/v1.PlacementSpec',
    status: 'skein.dev/v1.PlacementStatus',
  },
  'skein.dev/v1.PlacementSpec': Object.fromEntries(
    PLACEMENT_FIELDS.toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([name, { type }]) => [
      name,
      type,
    ]),
  ),
  'skein.dev/v1.PlacementStatus': {
    conditions: 'meta.v1.Condition[] list=map:type patch=merge key=type',
    home: 'string',
    observedGeneration: 'int64',
  },
};
