// The actor that answers `skein doctor` requests from other peers with this peer's report.

import { receiverChecksOf, question } from '../../../runtime/index.ts';
import type { Actor, ActorRef, Protocol } from '../../../runtime/index.ts';
import type { MachineSurvey } from './machine-survey.ts';
import { peerReportOf, type PeerReportSource, type PeerReport } from './peer-report.ts';

export interface DoctorMessage {
  readonly type: 'account';
  readonly replyTo: ActorRef<PeerReport>;
}

export const doctorProtocol: Protocol<DoctorMessage> = {
  path: 'doctor',
  lane: 'control',
  messages: { account: { faultOf: question() } },
};

/** The survey of the machine is complete and can be sent to the peer that asked. */
interface Surveyed {
  readonly type: 'surveyed';
  readonly machine: MachineSurvey | undefined;
  readonly replyTo: ActorRef<PeerReport>;
}

export const doctorActor: Actor<DoctorMessage | Surveyed, PeerReportSource, PeerReportSource> = {
  mailboxLimit: 1_000,
  ...receiverChecksOf(doctorProtocol),
  start: (source) => source,
  receive: (source, message, ctx) => {
    const { replyTo } = message;
    const { survey } = source;
    if (message.type === 'account' && survey !== undefined) {
      ctx.run(survey, (outcome) => ({
        type: 'surveyed',
        machine: outcome.ok ? outcome.value : undefined,
        replyTo,
      }));
      return source;
    }
    const machine = message.type === 'surveyed' ? message.machine : undefined;
    replyTo.tell(peerReportOf(source, ctx.clock.wallMs(), ctx.clock.monotonicMs(), machine));
    return source;
  },
};
