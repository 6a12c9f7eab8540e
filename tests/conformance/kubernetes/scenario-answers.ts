// Collects one server's responses to a scenario, in a namespace created for it.

import { factsOf, type Facts } from './facts.ts';
import { tell, type Ask, type Scenario } from './question.ts';

export async function answersOf(ask: Ask, scenario: Scenario): Promise<readonly Facts[]> {
  const body = { metadata: { name: scenario.name } };
  await ask({ method: 'POST', target: '/api/v1/namespaces', body });
  const replies = await tell(ask, scenario);
  return replies.map((reply, at) => factsOf(reply, scenario.questions[at]!));
}
