// Finds the object that a name without a kind means: a pod, a workload, a Service, or the host of an Ingress.

import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import { closestTo } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { listEverywhere } from '../client/own-namespaces.ts';
import type { Session } from '../client/session.ts';
import type { ApiObject } from '../client/watch.ts';
import { isNotFound, refused, unlessUnavailable } from '../shell/failure.ts';
import { collectionOf } from '../client/any-kind.ts';

/** A pod comes first, because a bare name means a pod in kubectl. */
const KINDS = ['pod', 'deployment', 'statefulset', 'daemonset', 'cronjob', 'job', 'service'];

/** Empty if the user may not list them. */
async function listVisible(
  session: Session,
  kind: string,
  namespace: string,
  name?: string,
): Promise<readonly ApiObject[]> {
  const resource = (await session.resources()).named(kind);
  const query = { fieldSelector: name && `metadata.name=${name}` };
  const list = (within: string): Promise<readonly ApiObject[]> =>
    collectionOf(session.client, resource, within).list({ query });
  if (namespace !== '') return (await unlessUnavailable(list(namespace))) ?? [];
  return (await unlessUnavailable(listEverywhere(session, list)))?.items ?? [];
}

export interface NamedObject {
  readonly namespace: string;
  /** KIND/NAME. */
  readonly target: string;
  /** Present if the name is a host. */
  readonly scheme?: 'http' | 'https';
}

function backendsOf(host: string, { metadata, spec }: Ingress): readonly NamedObject[] {
  const names = [host, host.replace(/^[^.]+/, '*')];
  const scheme =
    spec?.tls?.some(({ hosts = [] }) => hosts.some((one) => names.includes(one))) === true
      ? 'https'
      : 'http';
  return (spec?.rules ?? [])
    .filter((rule) => names.includes(rule.host ?? ''))
    .flatMap(({ http }) => http?.paths ?? [])
    .toSorted((a, b) => (a.path ?? '').length - (b.path ?? '').length)
    .flatMap(({ backend: { service } }) =>
      service ? { namespace: metadata!.namespace!, target: `service/${service.name}`, scheme } : [],
    );
}

/** The objects of the first kind that has this name. An empty namespace means all namespaces. */
export async function findNamed(
  session: Session,
  name: string,
  namespace: string,
): Promise<readonly NamedObject[]> {
  if (!/^[a-z\d.-]+$/.test(name)) return [];
  for (const kind of KINDS) {
    const found = await listVisible(session, kind, namespace, name);
    if (found.length > 0)
      return found.map(({ metadata }) => ({
        namespace: metadata!.namespace!,
        target: `${kind}/${name}`,
      }));
  }
  const ingresses = name.includes('.') ? await listVisible(session, 'ingress', namespace) : [];
  return ingresses.flatMap((one) => backendsOf(name, one as unknown as Ingress));
}

/** A sentence that names the other namespaces with such an object, or nothing. */
export async function elsewhereText(session: Session, name: string): Promise<string> {
  const found = await findNamed(session, name, '').catch(() => []);
  const flags = [...new Set(found.map(({ namespace }) => `-n ${namespace}`))].slice(0, 5);
  return flags.length === 0
    ? ''
    : `\nAnother namespace has ${found[0]!.target}: add ${flags.join(' or ')}.`;
}

/** A sentence that names a workload or Service with a similar name, or the namespace of this name, or nothing. */
export async function similarText(session: Session, name: string): Promise<string> {
  const lists = await Promise.all(
    KINDS.filter((kind) => kind !== 'pod' && kind !== 'job').map((kind) =>
      listVisible(session, kind, session.namespace),
    ),
  );
  const meant = closestTo(
    name,
    [...new Set(lists.flat().map(({ metadata }) => metadata!.name!))],
    String,
  );
  if (meant !== undefined) return ` Did you mean ${meant}?`;
  return session.client.api.namespaces.get(name).then(
    () => ` For the namespace of this name, use -n ${name}.`,
    () => '',
  );
}

/** Throws if the namespace does not exist. A user who may not read it is not told. */
export async function requireNamespace(client: Client, namespace: string): Promise<void> {
  try {
    await client.api.namespaces.get(namespace);
  } catch (error) {
    if (!isNotFound(error)) return;
    const all = await client.api.namespaces.list().catch(() => []);
    const meant = closestTo(
      namespace,
      all.map(({ metadata }) => metadata.name),
      String,
    );
    const hint =
      meant === undefined ? '`skein get namespaces` lists them.' : `Did you mean ${meant}?`;
    throw refused(`There is no namespace ${JSON.stringify(namespace)}. ${hint}`, {
      code: 404,
      reason: 'NotFound',
    });
  }
}
