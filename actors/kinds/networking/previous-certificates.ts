// Remembers the Secrets that an Ingress named before, so that its hosts keep their certificate until the new one exists.

import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';

/** The annotation has the form `NEW=PREVIOUS,OLDER;NEW=PREVIOUS`. */
const PREVIOUS_SECRETS = 'skein.dev/previous-tls-secrets';
const PREVIOUS_LIMIT = 3;

/** By the name of a Secret. */
function readPrevious({ metadata }: Readonly<Ingress>): ReadonlyMap<string, readonly string[]> {
  const entries = metadata?.annotations?.[PREVIOUS_SECRETS]?.split(';') ?? [];
  return new Map(
    entries.toReversed().flatMap((entry) => {
      const [name = '', previous] = entry.split('=');
      return previous === undefined ? [] : [[name, previous.split(',', PREVIOUS_LIMIT)] as const];
    }),
  );
}

/** The Secrets that stand in for this one, the latest first. */
export const previousSecrets = (
  ingress: Readonly<Ingress>,
  secretName: string,
): readonly string[] => readPrevious(ingress).get(secretName) ?? [];

/** An entry of `tls` without hosts is the default certificate. */
const hostsOrDefault = (hosts: readonly string[] = []): readonly (string | undefined)[] =>
  hosts.length === 0 ? [undefined] : hosts;

export function rememberSecrets(next: Ingress, old: Readonly<Ingress>): void {
  const oldEntries = old.spec?.tls ?? [];
  const previous = readPrevious(old);
  const firstEntryOf = new Map<string | undefined, number>();
  for (const [index, { hosts }] of oldEntries.entries())
    for (const host of hostsOrDefault(hosts))
      if (!firstEntryOf.has(host)) firstEntryOf.set(host, index);

  const entries = (next.spec?.tls ?? []).flatMap(({ secretName = '', hosts }) => {
    const first = hostsOrDefault(hosts).reduce(
      (least, host) => Math.min(least, firstEntryOf.get(host) ?? Infinity),
      Infinity,
    );
    const before = oldEntries[first]?.secretName;
    const names =
      before === undefined || secretName === '' ? [] : [before, ...(previous.get(before) ?? [])];
    const others = names
      .filter((name) => name !== secretName && name !== '')
      .slice(0, PREVIOUS_LIMIT);
    return others.length === 0 ? [] : `${secretName}=${others.join()}`;
  });
  if (entries.length > 0)
    next.metadata = {
      ...next.metadata,
      annotations: { ...next.metadata?.annotations, [PREVIOUS_SECRETS]: entries.join(';') },
    };
  else delete next.metadata?.annotations?.[PREVIOUS_SECRETS];
}
