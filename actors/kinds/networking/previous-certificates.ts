// Remembers the Secrets that an Ingress named before, so that its hosts keep their certificate until the new one exists.

import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';

/** The annotation has the form `NEW=PREVIOUS,OLDER;NEW=PREVIOUS`. */
const PREVIOUS_SECRETS = 'skein.dev/previous-tls-secrets';
const PREVIOUS_LIMIT = 3;

/** The Secrets that stand in for this one, the latest first. */
export function previousSecrets(
  { metadata }: Readonly<Ingress>,
  secretName: string,
): readonly string[] {
  const entries = metadata?.annotations?.[PREVIOUS_SECRETS]?.split(';') ?? [];
  const entry = entries.find((one) => one.startsWith(`${secretName}=`));
  return (
    entry
      ?.slice(secretName.length + 1)
      .split(',')
      .slice(0, PREVIOUS_LIMIT) ?? []
  );
}

export function rememberSecrets(next: Ingress, old: Readonly<Ingress>): void {
  const entries = (next.spec?.tls ?? []).flatMap(({ secretName = '', hosts = [] }) => {
    const before = old.spec?.tls?.find((one) =>
      hosts.length === 0
        ? (one.hosts ?? []).length === 0
        : hosts.some((host) => one.hosts?.includes(host)),
    )?.secretName;
    const names =
      before === undefined || secretName === '' ? [] : [before, ...previousSecrets(old, before)];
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
