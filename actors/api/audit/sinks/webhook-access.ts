// Reads an audit webhook's URL and credentials from a file in kubeconfig format.

import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isObject, readYaml, SkeinError } from '../../../../runtime/index.ts';
import type { JsonObject } from '../../request/json-object.ts';

export interface WebhookAccess {
  /** An http or https URL. */
  readonly server: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly ca?: Buffer;
  readonly cert?: Buffer;
  readonly key?: Buffer;
  readonly rejectUnauthorized?: boolean;
}

const refuse = (path: string, why: string): SkeinError =>
  new SkeinError('invalid', `${path} is not a valid audit webhook configuration: ${why}`, { path });

/** The kubeconfig list entry with this name, or the first entry. */
function entryOf(config: JsonObject, list: string, field: string, name: unknown): JsonObject {
  const entries = Array.isArray(config[list]) ? (config[list] as unknown[]).filter(isObject) : [];
  const entry = entries.find((one) => one['name'] === name) ?? entries[0];
  const found = entry?.[field];
  return isObject(found) ? found : {};
}

/** Throws `invalid` for a file without a server. */
export function readWebhookAccess(path: string): WebhookAccess {
  const documents = readYaml(readFileSync(path, 'utf8'));
  if (!documents.ok) throw refuse(path, documents.error.message);
  const [config] = documents.value;
  if (!isObject(config)) throw refuse(path, 'it must be in kubeconfig format');
  const context = entryOf(config, 'contexts', 'context', config['current-context']);
  const cluster = entryOf(config, 'clusters', 'cluster', context['cluster']);
  const user = entryOf(config, 'users', 'user', context['user']);
  const { server } = cluster;
  if (typeof server !== 'string' || !/^https?:\/\//.test(server)) {
    throw refuse(path, 'clusters[0].cluster.server must be an http or https URL');
  }
  /** The bytes given inline in the kubeconfig field, or the content of the file that the field names. */
  const bytes = (from: JsonObject, field: string): Buffer | undefined => {
    const data = from[`${field}-data`];
    const file = from[field];
    if (typeof data === 'string') return Buffer.from(data, 'base64');
    return typeof file === 'string' ? readFileSync(resolve(dirname(path), file)) : undefined;
  };
  const when = <T>(name: string, value: T | undefined) =>
    value === undefined ? {} : { [name]: value };
  const token = user['token'];
  return {
    server,
    headers: typeof token === 'string' ? { authorization: `Bearer ${token}` } : {},
    ...when('ca', bytes(cluster, 'certificate-authority')),
    ...when('cert', bytes(user, 'client-certificate')),
    ...when('key', bytes(user, 'client-key')),
    ...(cluster['insecure-skip-tls-verify'] === true ? { rejectUnauthorized: false } : {}),
  };
}
