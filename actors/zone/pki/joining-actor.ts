// Handles other peers' requests to join and to sign certificates. `joining.ts` does the work.

import { joiningProtocol, type Answer, type JoiningMessage } from './joining-protocol.ts';
import { receiverChecksOf, parseAddress } from '../../../runtime/index.ts';
import type { Actor, ActorRef, Result } from '../../../runtime/index.ts';
import type { JoiningService } from './joining.ts';
import type { Signer } from './signer.ts';

type Answered = {
  readonly type: 'answered';
  readonly replyTo: ActorRef<Answer<unknown>>;
  readonly answer: Result<unknown>;
};

/** Signing requests from other peers go to the signer, which knows what each peer may have. */
export interface JoiningServices {
  readonly admission: Pick<JoiningService, 'redeem' | 'redeemTie' | 'renew'>;
  readonly signer: Signer;
}

export const joiningActor: Actor<JoiningMessage | Answered, JoiningServices, JoiningServices> = {
  mailboxLimit: 1_000,
  ...receiverChecksOf(joiningProtocol),
  start: (counter) => counter,
  receive: (counter, message, ctx) => {
    if (message.type === 'answered') {
      message.replyTo.tell(plain(message.answer));
      return counter;
    }
    const replyTo = message.replyTo as ActorRef<Answer<unknown>>;
    ctx.run(
      () => answer(counter, message),
      (outcome) => ({ type: 'answered', replyTo, answer: outcome }),
    );
    return counter;
  },
};

function answer(
  { admission, signer }: JoiningServices,
  message: JoiningMessage,
): Promise<Result<unknown>> {
  // Rights are checked for the peer that receives the response, whichever peer sent the request.
  const requester = parseAddress(message.replyTo.address)?.peer ?? '';
  switch (message.type) {
    case 'redeem':
      return admission.redeem(message.request);
    case 'redeem-tie':
      return admission.redeemTie(message.request);
    case 'renew':
      return admission.renew(message.wish);
    case 'secret-keys':
      return Promise.resolve(signer.secretKeys(requester));
    case 'sign-bearer':
      return signer.bearer(requester, message.claims);
    case 'sign-account':
      return signer.account(requester, message.claims, message.proof);
    case 'sign-client':
      return signer.client(requester, message.request, message.subject, message.lifeMs);
  }
}

const plain = (result: Result<unknown>): Answer<unknown> =>
  result.ok
    ? result
    : {
        ok: false,
        error: { code: result.error.code, message: result.error.message } as never,
      };
