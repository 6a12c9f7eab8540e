// SKEIN_CREDENTIAL: a whole kubeconfig in one short line, which CI systems can store and mask as a secret.

import { gunzipSync, gzipSync } from 'node:zlib';
import { refused } from '../../shell/failure.ts';
import { parseKubeconfig, type Kubeconfig } from './kubeconfig-file.ts';

export const CREDENTIAL_VARIABLE = 'SKEIN_CREDENTIAL';
const KUBECONFIG_LIMIT_BYTES = 1024 * 1024;

export const encodeCredential = (kubeconfig: string): string =>
  gzipSync(kubeconfig).toString('base64');

/** An empty value is refused too: a missing secret must not make a job use another kubeconfig of its machine. */
export function decodeCredential(value: string): Kubeconfig {
  let bytes: Uint8Array;
  try {
    bytes = gunzipSync(Buffer.from(value, 'base64'), { maxOutputLength: KUBECONFIG_LIMIT_BYTES });
  } catch {
    // The value is a secret, so only its length is shown.
    const problem =
      value === '' ? 'is empty' : `has ${value.length} characters that are not a credential`;
    throw refused(
      `${CREDENTIAL_VARIABLE} ${problem}. Set it to the whole line that \`skein credential create\` printed, or unset it.`,
    );
  }
  return parseKubeconfig(CREDENTIAL_VARIABLE, bytes);
}
