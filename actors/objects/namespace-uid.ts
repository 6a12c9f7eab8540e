// Data that outlives a namespace is stored under its uid, so that a later namespace of the same name inherits nothing.

import type { ObjectView } from './objects.ts';

/** The uid of a namespace; empty if the namespace does not exist. */
export const uidOfNamespace = (view: Pick<ObjectView, 'get'>, namespace: string): string =>
  view.get('Namespace', '', namespace)?.metadata.uid ?? '';
