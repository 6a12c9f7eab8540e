// Reads and writes certificates as PEM text.

import { X509Certificate } from 'node:crypto';

export interface PemBlock {
  readonly type: string;
  /** The text between the block's BEGIN and END lines, without white space. */
  readonly body: string;
}

/** Text between the blocks is left out, as are blocks without an end. */
export function pemBlocks(text: string): readonly PemBlock[] {
  const blocks: PemBlock[] = [];
  let open: { readonly type: string; readonly lines: string[] } | undefined;
  for (const line of text.split('\n').map((one) => one.trim())) {
    const type = /^-----BEGIN (.*)-----$/.exec(line)?.[1];
    if (type !== undefined) open = { type, lines: [] };
    else if (open === undefined || line !== `-----END ${open.type}-----`) open?.lines.push(line);
    else {
      blocks.push({ type: open.type, body: open.lines.join('').replace(/\s/g, '') });
      open = undefined;
    }
  }
  return blocks;
}

export const pemText = ({ type, body }: PemBlock): string =>
  `-----BEGIN ${type}-----\n${body.replace(/.{1,64}/g, '$&\n')}-----END ${type}-----\n`;

/** The certificate in a PEM block, or an error message. */
export function certificateIn({ type, body }: PemBlock): X509Certificate | string {
  if (type !== 'CERTIFICATE') return `has bad block type: ${type}`;
  if (body.includes(':')) return 'has PEM block headers';
  try {
    return new X509Certificate(Buffer.from(body, 'base64'));
  } catch {
    return 'does not parse as X.509';
  }
}
