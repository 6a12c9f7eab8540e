// Rewrites the root-relative links of a proxied HTML page, so that they go through the proxy.

import type { IncomingMessage } from 'node:http';
import { Transform } from 'node:stream';
import { createGunzip, createGzip } from 'node:zlib';
import type { RewritingStream as Rewriter } from 'parse5-html-rewriting-stream';

type StartTag = Parameters<Rewriter['emitStartTag']>[0];

/**
 * The positions of a tag's attributes in the page. They exist for start tags, although the type does not declare them.
 */
interface TagLocation {
  readonly startOffset: number;
  readonly attrs?: Readonly<Record<string, { readonly startOffset: number }>>;
}

/** For each attribute, the elements on which it contains a link. */
const LINKS: Readonly<Record<string, readonly string[]>> = {
  action: ['form'],
  background: ['body'],
  cite: ['blockquote', 'del', 'ins', 'q'],
  data: ['object'],
  formaction: ['button', 'input'],
  href: ['a', 'area', 'base', 'link'],
  longdesc: ['frame', 'iframe', 'img'],
  manifest: ['html'],
  poster: ['video'],
  src: ['audio', 'embed', 'frame', 'iframe', 'img', 'input', 'script', 'source', 'track', 'video'],
};

/** Matches an attribute in the page up to the start of its value. */
const BEFORE_VALUE = /^[^=]*=\s*["']?\s*/;

/** Makes a link lead through the proxy at `base`. Links that do not begin at the site's root stay as they are. */
export const throughProxy = (link: string, base: string): string =>
  /^\/(?!\/)/.test(link) && !link.startsWith(`${base}/`) ? `${base}${link}` : link;

/** Whether an answer is an HTML page whose links can be rewritten. */
export function hasLinks(method: string | undefined, upstream: IncomingMessage): boolean {
  const { 'content-type': type = '', 'content-encoding': encoding = '' } = upstream.headers;
  const isWhole = upstream.statusCode !== 204 && upstream.statusCode !== 206;
  const hasBody = method !== 'HEAD' && upstream.statusCode !== 304;
  return (
    isWhole && hasBody && /^text\/html\b/i.test(type) && ['', 'gzip', 'identity'].includes(encoding)
  );
}

/**
 * The streams through which a page passes, in order, to get its links rewritten. All other bytes stay unchanged,
 * whatever the page's encoding.
 */
export async function linkRewriting(page: IncomingMessage, base: string): Promise<Transform[]> {
  // Only loaded when needed, because few peers ever proxy a page.
  const { RewritingStream } = await import('parse5-html-rewriting-stream');
  const rewriter = new RewritingStream();
  rewriter.on('startTag', (tag, raw) => rewriter.emitRaw(rewrittenTag(tag, raw, base)));
  // Reads each byte as one character. This is safe because all common encodings write tags in ASCII.
  const toText = new Transform({
    readableObjectMode: true,
    transform: (chunk: Buffer, _, done) => done(null, chunk.toString('latin1')),
  });
  const toBytes = new Transform({
    writableObjectMode: true,
    transform: (text: string, _, done) => done(null, Buffer.from(text, 'latin1')),
  });
  const stages = [toText, rewriter, toBytes];
  const isZipped = page.headers['content-encoding'] === 'gzip';
  return isZipped ? [createGunzip(), ...stages, createGzip()] : stages;
}

function rewrittenTag(
  { tagName, attrs, sourceCodeLocation }: StartTag,
  raw: string,
  base: string,
): string {
  const location = sourceCodeLocation as TagLocation | null | undefined;
  let html = raw;
  // From last to first, so that the positions of earlier attributes stay valid.
  for (const { name, value } of attrs.toReversed()) {
    const at = location?.attrs?.[name];
    const link = value.trim();
    const isLink = LINKS[name]?.includes(tagName) === true;
    if (at === undefined || !isLink || throughProxy(link, base) === link) continue;
    const start = at.startOffset - location!.startOffset;
    const end = start + BEFORE_VALUE.exec(html.slice(start))![0].length;
    html = html.slice(0, end) + base + html.slice(end);
  }
  return html;
}
