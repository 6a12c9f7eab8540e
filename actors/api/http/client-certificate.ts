// Reads the user from a client certificate: the common name is the user, the organisations are the groups.

import { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { describeCertificate, type CertificateFacts } from '../../objects/users/credentials.ts';
import { remoteUser } from '../federation/remote-user.ts';
import type { User } from '../request/api-request.ts';

/** PEM texts; each may hold several certificates. */
export interface ClientAuthorities {
  /** The certificate authorities whose client certificates identify users of this zone. */
  readonly clientAuthority: string;
  /** The certificate authorities of other zones, by zone. Users of other zones get prefixed names. Default: none. */
  readonly remoteZoneAuthorities?: ReadonlyMap<string, string>;
}

/**
 * All authorities whose certificates are accepted. Another zone's authority is left out if it could pass for this
 * zone's, by having its name and no key id, because it would lock users out here. `own` is a certificate of this zone.
 */
export function acceptedAuthorities(authorities: ClientAuthorities, own: string): string {
  const { clientAuthority, remoteZoneAuthorities = new Map<string, string>() } = authorities;
  const remoteAuthorities = [...remoteZoneAuthorities.values()].filter(
    (authority) => !new X509Certificate(own).checkIssued(new X509Certificate(authority)),
  );
  return [clientAuthority, ...remoteAuthorities].join('\n');
}

const listed = (value: string | readonly string[] | undefined): readonly string[] =>
  value === undefined ? [] : typeof value === 'string' ? [value] : value;

interface Shown {
  readonly user: User;
  /** The common name of the authority; empty for another zone's authority. */
  readonly issuer: string;
}

export interface CertificateReader {
  /** Undefined when there is no certificate, or none that an accepted authority has signed. */
  readonly user: (socket: TLSSocket) => User | undefined;
  /** The common name of this zone's authority that has signed the certificate. */
  readonly issuer: (socket: TLSSocket) => string | undefined;
}

export function createCertificateReader(authorities: () => ClientAuthorities): CertificateReader {
  /** Reading a certificate takes as long as answering a small request, so it is read once per connection. */
  const known = new WeakMap<TLSSocket, Shown | undefined>();
  const shownBy = (socket: TLSSocket): Shown | undefined => {
    if (!known.has(socket)) known.set(socket, read(socket, authorities()));
    return known.get(socket);
  };
  return {
    user: (socket) => shownBy(socket)?.user,
    issuer: (socket) => shownBy(socket)?.issuer,
  };
}

const presented = new WeakMap<object, CertificateFacts | undefined>();

/** The client's certificate, whoever has signed it. Undefined on a stream without TLS. */
export function presentedCertificate(socket: Partial<TLSSocket>): CertificateFacts | undefined {
  if (presented.has(socket)) return presented.get(socket);
  const raw = socket.getPeerCertificate?.()?.raw;
  presented.set(socket, raw && describeCertificate(new X509Certificate(raw)));
  return presented.get(socket);
}

/** When the client's certificate expired. Undefined unless TLS rejected it for that reason. */
export function expiryOfRejected(socket: TLSSocket): string | undefined {
  if (socket.authorized || String(socket.authorizationError) !== 'CERT_HAS_EXPIRED')
    return undefined;
  return socket.getPeerCertificate()?.valid_to;
}

function read(socket: TLSSocket, authorities: ClientAuthorities): Shown | undefined {
  if (!socket.authorized) return undefined;
  const { subject, issuer, raw } = socket.getPeerCertificate();
  // Node returns an empty object when there is no certificate.
  if (subject === undefined) return undefined;
  const [name] = listed(subject.CN);
  if (name === undefined || name === '') return undefined;
  const user = { name, groups: listed(subject.O) };
  const { clientAuthority, remoteZoneAuthorities = new Map<string, string>() } = authorities;
  if (remoteZoneAuthorities.size > 0 && !hasSigned(clientAuthority, raw)) {
    // An authority's name proves nothing, because another zone chooses the name itself. So the signature is checked.
    const home = [...remoteZoneAuthorities].find(([, authority]) => hasSigned(authority, raw));
    return home && { user: remoteUser(home[0], user), issuer: '' };
  }
  const [by = ''] = listed(issuer.CN);
  return { user, issuer: by };
}

/** Whether one of these authorities signed the certificate directly, without an intermediate. */
const hasSigned = (authorities: string, certificate: Buffer): boolean =>
  (authorities.match(/-----BEGIN[^-]+-----[^-]+-----END[^-]+-----/g) ?? []).some((authority) =>
    new X509Certificate(certificate).verify(new X509Certificate(authority).publicKey),
  );
