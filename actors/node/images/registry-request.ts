// Parses the container engine's requests in the OCI distribution protocol. Pure.

import { isDigest } from '../../objects/images/engine-content.ts';

/** The parts of an HTTP request that the local registry server uses. */
export interface ImageServerRequest {
  readonly method: string;
  readonly url: string;
  readonly authorization: string | undefined;
  readonly range: string | undefined;
}

export interface RequestedBlob {
  readonly kind: 'manifests' | 'blobs';
  readonly digest: string;
  readonly offset: number;
}

/** Undefined for a tag, and for anything else that only a real registry serves. */
export function parseBlobRequest({ url, range }: ImageServerRequest): RequestedBlob | undefined {
  const [, kind, digest = ''] = /^\/v2\/.+\/(manifests|blobs)\/([^/?]+)(?:\?|$)/.exec(url) ?? [];
  if (!isDigest(digest)) return undefined;
  const offset = Number(/^bytes=(\d+)-$/.exec(range ?? '')?.[1] ?? 0);
  return { kind: kind as RequestedBlob['kind'], digest, offset };
}

/** The basic authentication password, which identifies a pull. */
export function passwordOf({ authorization = '' }: ImageServerRequest): string {
  const [, encoded = ''] = /^Basic (\S+)$/i.exec(authorization) ?? [];
  const text = Buffer.from(encoded, 'base64').toString();
  return text.slice(text.indexOf(':') + 1);
}

/**
 * The name that the engine pulls, chosen so that users can recognise the image. Engines require lower case, and no port
 * in the middle.
 */
export const localImageName = (registry: string, repository: string): string => {
  const hostPart = registry.toLowerCase().replace(/[^a-z0-9.]+/g, '-');
  return `${hostPart.replace(/^[-.]+|[-.]+$/g, '')}/${repository}`;
};
