// Writes a kubeconfig: one context for each peer or zone, all with the same credentials.

import { writeYaml } from '../../../runtime/index.ts';
import type { CredentialProgram } from './kubeconfig-file.ts';
import type { PeerAccess } from './kubeconfig.ts';

const data = (key: string, text: string | undefined): Record<string, string> =>
  text === undefined ? {} : { [`${key}-data`]: Buffer.from(text).toString('base64') };

/** A kubeconfig context. Without its own certificate authority, it uses the authority of the queried peer. */
type KubeconfigContext = Pick<PeerAccess, 'name' | 'server' | 'authority' | 'serverName'>;

export const clusterFields = (
  { server, authority, serverName }: KubeconfigContext,
  defaultAuthority?: string,
): Record<string, string> => ({
  server,
  ...data('certificate-authority', authority ?? defaultAuthority),
  ...(serverName === undefined ? {} : { 'tls-server-name': serverName }),
});

const execOf = ({ apiVersion, command, args, installHint }: CredentialProgram): object => ({
  apiVersion,
  command,
  args,
  installHint,
  interactiveMode: 'Never',
});

/** The text of the file. All contexts have the credentials of `own`. */
export function kubeconfigText(
  own: PeerAccess,
  contexts: readonly KubeconfigContext[],
  user = 'skein-admin',
): string {
  return writeYaml({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': own.name,
    clusters: contexts.map((context) => ({
      name: context.name,
      cluster: {
        ...clusterFields(context, own.authority),
        ...(own.skipVerification ? { 'insecure-skip-tls-verify': true } : {}),
      },
    })),
    contexts: contexts.map(({ name }) => ({
      name,
      context: {
        cluster: name,
        user,
        ...(own.namespace === 'default' ? {} : { namespace: own.namespace }),
      },
    })),
    users: [
      {
        name: user,
        user: {
          ...data('client-certificate', own.certificate),
          ...data('client-key', own.key),
          ...(own.token === undefined ? {} : { token: own.token }),
          ...(own.program && { exec: execOf(own.program) }),
        },
      },
    ],
  });
}
