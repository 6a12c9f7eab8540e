// Sends notifications to receivers, by HTTPS or by e-mail: the adapter to the outside world.

import {
  asSkeinError,
  callExternal,
  failed,
  ok,
  refusalDetails,
  SkeinError,
  systemAuthorities,
  trusting,
  withHttpTimeout,
} from '../../../../runtime/index.ts';
import type { Clock, Result } from '../../../../runtime/index.ts';
import type { AlertNotification } from '../notification.ts';
import type { Receiver, NotifyReceiver } from './receiver.ts';
import { requestFor } from './requests.ts';

const RESPONSE_TIMEOUT_MS = 15_000;
const RESPONSE_LIMIT_BYTES = 64 << 10;
const QUOTED_LENGTH_LIMIT = 200;
const USUAL_PORTS = { 'smtp:': 587, 'smtps:': 465 };

export const createNotificationSender =
  (clock: Clock): NotifyReceiver =>
  (receiver, notice, signal) => {
    if (signal.aborted)
      return Promise.resolve(failed(new SkeinError('stopped', 'this peer is shutting down')));
    if (receiver.type !== 'email') return post(receiver, notice, clock);
    return notice === undefined ? Promise.resolve(ok(undefined)) : mail(receiver, notice);
  };

async function post(
  receiver: Receiver,
  notice: AlertNotification | undefined,
  clock: Clock,
): Promise<Result<void>> {
  const { ca } = receiver;
  const method = notice === undefined ? 'GET' : 'POST';
  const { url, ...request } = requestFor(receiver, notice);
  const response = await withHttpTimeout(clock, RESPONSE_TIMEOUT_MS, (signal) =>
    callExternal(url, { ...request, ca, method, signal }, RESPONSE_LIMIT_BYTES),
  );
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
      refusalDetails(response.value, clock.wallMs()),
    ),
  );
}

/** Loaded when first needed: few zones send e-mail. */
async function mail(
  receiver: Receiver,
  { title, text, link }: AlertNotification,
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
    tls: trusting(ca ?? systemAuthorities()),
    connectionTimeout: RESPONSE_TIMEOUT_MS,
    greetingTimeout: RESPONSE_TIMEOUT_MS,
    socketTimeout: RESPONSE_TIMEOUT_MS,
    disableFileAccess: true,
    disableUrlAccess: true,
  });
  try {
    const mailBody = `${text}\n\n${link}\n`;
    await transport.sendMail({ from, to: [...to], subject: title, text: mailBody });
    return ok(undefined);
  } catch (error) {
    return failed(asSkeinError(error));
  } finally {
    transport.close();
  }
}
