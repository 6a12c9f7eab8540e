// Annotations that change the rules of all Ingresses that a namespace has at a host: aliases and regular expressions. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import type { AnnotatedSettings } from './annotations.ts';

export interface SharedHost {
  hasPatterns: boolean;
  readonly aliases: string[];
  /** The host with or without `www.` that is redirected to this one, and the Ingress that asked for that. */
  www?: { readonly host: string; readonly ingress: Stored<'Ingress'> };
}

/** Finds what the Ingresses of a namespace have set for one of their hosts. */
export type SharedHosts = (namespace: string, host: string) => Readonly<SharedHost>;

const UNCHANGED: SharedHost = { hasPatterns: false, aliases: [] };

/** `ingresses` must be sorted oldest first. A name that has rules of its own never becomes an alias. */
export function sharedHostsOf(
  ingresses: readonly (readonly [Stored<'Ingress'>, AnnotatedSettings])[],
): SharedHosts {
  const rules = ingresses
    .filter(([, { canary }]) => canary === undefined)
    .flatMap(([ingress, annotated]) =>
      (ingress.spec?.rules ?? []).map(({ host = '' }) => ({ ingress, annotated, host })),
    );
  const taken = new Set(rules.map(({ ingress, host }) => `${ingress.metadata.namespace} ${host}`));
  const hosts = new Map<string, SharedHost>();
  for (const { ingress, annotated, host } of rules) {
    const { hasPatterns = false, aliases = [], redirectsWww = false } = annotated;
    if (!hasPatterns && aliases.length === 0 && !redirectsWww) continue;
    const keyOf = (name: string): string => `${ingress.metadata.namespace} ${name}`;
    const take = (name: string): boolean => !taken.has(keyOf(name)) && !!taken.add(keyOf(name));
    const shared = hosts.getOrInsertComputed(keyOf(host), () => ({ hasPatterns, aliases: [] }));
    shared.hasPatterns ||= hasPatterns;
    if (host === '') continue;
    shared.aliases.push(...aliases.filter(take));
    const other = host.startsWith('www.') ? host.slice(4) : `www.${host}`;
    if (redirectsWww && !host.startsWith('*') && take(other)) shared.www = { host: other, ingress };
  }
  return (namespace, host) => hosts.get(`${namespace} ${host}`) ?? UNCHANGED;
}
