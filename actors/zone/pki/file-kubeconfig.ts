// Keeps the administrator's kubeconfig in the data directory, with a certificate of its own and this peer's address.

import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { writePrivateFile } from '../../../mesh/index.ts';
import { ok, orUndefined, type Result } from '../../../runtime/index.ts';
import { describeCertificate, type CertificateFacts } from '../../objects/users/credentials.ts';
import { adminKubeconfig } from './admin-kubeconfig.ts';
import type { JoiningService } from './joining.ts';
import type { MemberRights } from './records.ts';
import { administratorOf, nodeUser } from './signing-rights.ts';
import { createRequest, isFor, isSignedBy, LONG_EXPIRED, periodOf } from './x509-authority.ts';
import type { KeyedCertificate, Validity } from './x509-authority.ts';

const schema = z.object({ certificate: z.string(), key: z.string() });

export interface KubeconfigLocation {
  /** The path of the kubeconfig; the certificate is beside it. */
  readonly path: string;
  readonly cluster: string;
  readonly name: string;
  readonly server: string;
  readonly apiAuthority: string;
}

/**
 * Writes the kubeconfig, unless it is already correct, so that a peer can start on a full disk. Asks the authority for
 * a certificate only the first time. Errors: those of signClient.
 */
export async function ensureAdminKubeconfig(
  location: KubeconfigLocation,
  admission: Pick<JoiningService, 'signClient'>,
): Promise<Result<void>> {
  const client = readClient(clientPathOf(location));
  return client === undefined ? renewAdminKubeconfig(location, admission) : write(location, client);
}

/** Gets a new certificate and writes the kubeconfig with it. Errors: those of signClient. Rejects with unavailable. */
export async function renewAdminKubeconfig(
  location: KubeconfigLocation,
  admission: Pick<JoiningService, 'signClient'>,
): Promise<Result<void>> {
  const subject = administratorOf(location.name);
  const { request, key } = await createRequest(subject.user);
  const signed = await admission.signClient(request, subject);
  if (!signed.ok) return signed;
  const client = { certificate: signed.value, key };
  await writePrivateFile(clientPathOf(location), JSON.stringify(client));
  return write(location, client);
}

/**
 * The validity period of the administrator's certificate. It counts as long expired if it was removed or damaged, if
 * this machine has since become an administrator, or if the given authority (PEM) did not sign it.
 */
export function adminPeriod(
  location: Pick<KubeconfigLocation, 'path' | 'name'>,
  rights: MemberRights,
  authority: string,
): Validity {
  try {
    const { certificate } = readClient(clientPathOf(location))!;
    const isOfNode = isFor(certificate, nodeUser(location.name));
    const isOld = (rights === 'administrator' && isOfNode) || !isSignedBy(certificate, authority);
    return isOld ? LONG_EXPIRED : periodOf(certificate);
  } catch {
    return LONG_EXPIRED;
  }
}

/** Undefined if the administrator's certificate was removed or damaged. */
export function adminCertificate(
  location: Pick<KubeconfigLocation, 'path'>,
): CertificateFacts | undefined {
  try {
    return describeCertificate(
      new X509Certificate(readClient(clientPathOf(location))!.certificate),
    );
  } catch {
    return undefined;
  }
}

const clientPathOf = ({ path }: Pick<KubeconfigLocation, 'path'>): string => `${path}.client.json`;

async function write(
  location: KubeconfigLocation,
  client: KeyedCertificate,
): Promise<Result<void>> {
  const text = adminKubeconfig({ ...location, client });
  if (textOf(location.path) !== text) await writePrivateFile(location.path, text);
  return ok(undefined);
}

/** Reads a file; undefined if it is unreadable. The file is then written again, and that write reports any problem. */
function textOf(path: string): string | undefined {
  return orUndefined(() => readFileSync(path, 'utf8'));
}

function readClient(path: string): KeyedCertificate | undefined {
  try {
    return schema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch {
    // The file is missing or damaged, so a new certificate is signed.
    return undefined;
  }
}
