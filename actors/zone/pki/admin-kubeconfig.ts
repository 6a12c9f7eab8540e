// The kubeconfig of this machine's administrator, with a client certificate of its own for this peer's API.

import { writeYaml } from '../../../runtime/index.ts';
import type { KeyedCertificate } from './x509-authority.ts';

export interface KubeconfigFields {
  readonly cluster: string;
  readonly name: string;
  /** The API server's URL: `https://host:port`. */
  readonly server: string;
  /** The certificate of the API's certificate authority, in PEM. */
  readonly apiAuthority: string;
  readonly client: KeyedCertificate;
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');

export function adminKubeconfig(fields: KubeconfigFields): string {
  const { cluster, name, server, apiAuthority, client } = fields;
  const user = `${cluster}-admin`;
  return writeYaml({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name, cluster: { server, 'certificate-authority-data': base64(apiAuthority) } }],
    users: [
      {
        name: user,
        user: {
          'client-certificate-data': base64(client.certificate),
          'client-key-data': base64(client.key),
        },
      },
    ],
    contexts: [{ name, context: { cluster: name, user, namespace: 'default' } }],
    'current-context': name,
  });
}
