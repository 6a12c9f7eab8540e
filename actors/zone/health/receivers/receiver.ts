// An alert receiver, including the settings from its Secret, and the port that sends it notifications.

import { failedWith, ok, type Result } from '../../../../runtime/index.ts';
import { receiverUrlProblem } from '../../../kinds/skein/alert-receiver.ts';
import type {
  AlertReceiverSpec,
  ReceiverType,
} from '../../../kinds/skein/alert-receiver-fields.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { AlertNotification } from '../notification.ts';
import type { TargetPolicy } from './receiver-targets.ts';

export interface Receiver {
  readonly name: string;
  readonly type: ReceiverType;
  readonly url: URL;
  readonly token?: string | undefined;
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  /** The authorities (PEM) to trust for the receiver's certificate, instead of the system's. */
  readonly ca?: string | undefined;
  readonly to: readonly string[];
  readonly from: string;
  readonly withLogs?: boolean | undefined;
  /** Set for the receiver of a namespace, which may not send to every address. */
  readonly policy?: TargetPolicy;
}

/** Sends a notification to a receiver, or a heartbeat if there is none. Errors say what to fix. */
export type NotifyReceiver = (
  receiver: Receiver,
  notice: AlertNotification | undefined,
  signal: AbortSignal,
) => Promise<Result<void>>;

/** Percent-decodes a part of a URL, tolerating unescaped characters. */
function plain(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

const refuse = (why: string): Result<never> => failedWith('invalid', why);

export function receiverOf(
  {
    metadata,
    spec = {},
  }: { readonly metadata: { readonly name: string }; readonly spec?: AlertReceiverSpec },
  view: Pick<ObjectView, 'get'>,
): Result<Receiver> {
  const { type = 'webhook', secret, to = [], from = to[0] ?? '', withLogs } = spec;
  const [namespace = '', key = ''] = (secret ?? '').split('/');
  const found = secret === undefined ? undefined : view.get('Secret', namespace, key);
  if (secret !== undefined && found === undefined) return refuse(`Secret ${secret} not found`);
  const text = (part: string): string | undefined => {
    const value = found?.data?.[part];
    return value === undefined ? undefined : Buffer.from(value, 'base64').toString().trim();
  };
  const address = text('url') ?? spec.url;
  if (address === undefined) return refuse(`Secret ${secret} has no key \`url\``);
  const problem = receiverUrlProblem(address, type);
  if (problem !== undefined) return refuse(`\`url\` in Secret ${secret} ${problem}`);
  const url = new URL(address);
  const decoded = (part: string): string | undefined => (part === '' ? undefined : plain(part));
  const username = text('username') ?? decoded(url.username);
  const password = text('password') ?? decoded(url.password);
  url.username = '';
  url.password = '';
  const token = text('token');
  if (url.protocol === 'http:' && (token !== undefined || password !== undefined)) {
    return refuse('a token or password is only sent over https: change `url`');
  }
  const { name } = metadata;
  return ok({
    name,
    type,
    url,
    token,
    username,
    password,
    ca: text('ca.crt'),
    to,
    from,
    ...(withLogs && { withLogs }),
  });
}
