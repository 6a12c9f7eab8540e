// Sends notifications to receivers, by HTTPS or by e-mail: the adapter to the outside world.

import { readFileSync } from 'node:fs';
import { asSkeinError, failed, ok, SkeinError, trusting } from '../../../../runtime/index.ts';
import type { Clock, Result } from '../../../../runtime/index.ts';
import { createUrlClient } from '../../../admission/webhooks/url-client.ts';
import type { AlertNotification } from '../notification.ts';
import type { Receiver, NotifyReceiver } from './receiver.ts';
import { requestFor } from './requests.ts';

const RESPONSE_TIMEOUT_MS = 15_000;
const RESPONSE_LIMIT_BYTES = 64 << 10;
const QUOTED_LENGTH_LIMIT = 200;
const USUAL_PORTS = { 'smtp:': 587, 'smtps:': 465 };

/**
 * The files in which operating systems keep their trusted certificate authorities. On other systems, Node's built-in
 * list is used.
 */
const AUTHORITIES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/cert.pem',
];

function systemAuthorities(): string | undefined {
  for (const path of AUTHORITIES) {
    try {
      return readFileSync(path, 'latin1');
    } catch {
      // This operating system keeps its certificate authorities at another path.
    }
  }
  return undefined;
}

export const createNotificationSender =
  (clock: Clock): NotifyReceiver =>
  (receiver, notice, signal) => {
    if (signal.aborted)
      return Promise.resolve(failed(new SkeinError('stopped', 'this peer is shutting down')));
    // The file is read for each notification, so a change takes effect at once.
    const trusted = { ...receiver, ca: receiver.ca ?? systemAuthorities() };
    if (receiver.type !== 'email') return post(trusted, notice, clock);
    return notice === undefined ? Promise.resolve(ok(undefined)) : mail(trusted, notice);
  };

async function post(
  receiver: Receiver,
  notice: AlertNotification | undefined,
  clock: Clock,
): Promise<Result<void>> {
  const { ca } = receiver;
  const method = notice === undefined ? 'GET' : 'POST';
  const limits = { timeoutMs: RESPONSE_TIMEOUT_MS, responseLimitBytes: RESPONSE_LIMIT_BYTES };
  const ask = createUrlClient(clock);
  const response = await ask({ ...requestFor(receiver, notice), ca, method, ...limits });
  if (!response.ok) return response;
  const { status, body } = response.value;
  if (status >= 200 && status < 300) return ok(undefined);
  if (status >= 300 && status < 400) {
    // A notification may contain secrets, so redirects are not followed.
    const why = `the receiver responded with the redirect ${status}: configure its final URL`;
    return failed(new SkeinError('invalid', why));
  }
  const detail = Buffer.from(body).toString().trim().slice(0, QUOTED_LENGTH_LIMIT);
  return failed(
    new SkeinError(
      'unavailable',
      `the receiver responded with ${status}${detail === '' ? '' : `: ${detail}`}`,
    ),
  );
}

/** Loaded when first needed: few zones send e-mail. */
async function mail(
  receiver: Receiver,
  { title, text, dashboard }: AlertNotification,
): Promise<Result<void>> {
  const { url, username, password = '', ca, to, from } = receiver;
  const scheme = url.protocol as keyof typeof USUAL_PORTS;
  const { createTransport } = await import('nodemailer');
  const transport = createTransport({
    host: url.hostname.replace(/^\[(.*)\]$/, '$1'),
    port: url.port === '' ? USUAL_PORTS[scheme] : Number(url.port),
    secure: scheme === 'smtps:',
    // A password is never sent in the clear.
    requireTLS: username !== undefined,
    ...(username !== undefined && { auth: { user: username, pass: password } }),
    tls: trusting(ca),
    connectionTimeout: RESPONSE_TIMEOUT_MS,
    greetingTimeout: RESPONSE_TIMEOUT_MS,
    socketTimeout: RESPONSE_TIMEOUT_MS,
    disableFileAccess: true,
    disableUrlAccess: true,
  });
  try {
    const mailBody = `${text}\n\n${dashboard}\n`;
    await transport.sendMail({ from, to: [...to], subject: title, text: mailBody });
    return ok(undefined);
  } catch (error) {
    return failed(asSkeinError(error));
  } finally {
    transport.close();
  }
}
