// The dictionary that SPDY/3 primes its header compression with (draft-mbelshe-httpbis-spdy-00, 2.6.10.1).

/** Each word is preceded by its length, as in a header block; `~` stands for a space. */
const WORDS = `
  options head post put delete trace accept accept-charset accept-encoding accept-language
  accept-ranges age allow authorization cache-control connection content-base
  content-encoding content-language content-length content-location content-md5
  content-range content-type date etag expect expires from host if-match if-modified-since
  if-none-match if-range if-unmodified-since last-modified location max-forwards pragma
  proxy-authenticate proxy-authorization range referer retry-after server te trailer
  transfer-encoding upgrade user-agent vary via warning www-authenticate method get status
  200~OK version HTTP/1.1 url public set-cookie keep-alive origin`;

/** The end of the dictionary, appended verbatim after `WORDS`. */
const TAIL = [
  '100101201202205206300302303304305306307402405406407408409410411412413414415416417502',
  '504505203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Re',
  'quest401 Unauthorized403 Forbidden404 Not Found500 Internal Server Error501 Not Impl',
  'emented503 Service UnavailableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00',
  ':00 Mon, Tue, Wed, Thu, Fri, Sat, Sun, GMTchunked,text/html,image/png,image/jpg,imag',
  'e/gif,application/xml,application/xhtml+xml,text/plain,text/javascript,publicprivate',
  'max-age=gzip,deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0.',
].join('');

function lengthAndWord(word: string): Buffer {
  const bytes = Buffer.alloc(4 + word.length);
  bytes.writeUInt32BE(word.length, 0);
  bytes.write(word, 4, 'latin1');
  return bytes;
}

export const SPDY_DICTIONARY: Uint8Array = Buffer.concat([
  ...WORDS.trim()
    .split(/\s+/)
    .map((word) => lengthAndWord(word.replace('~', ' '))),
  Buffer.from(TAIL, 'latin1'),
]);
