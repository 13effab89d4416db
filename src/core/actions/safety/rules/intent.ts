import { confirm, doubt, type SafetyRule } from '../rule.ts';

/** Asks whether the change that a plan reverses was intended, if there is a sign that it was. */
export const intent: SafetyRule = {
  id: 'intent',
  check({ plan: { reverses } }) {
    if (reverses?.intent === undefined) return [];
    const { message, advisesAgainstRevert } = reverses.intent;
    const text = `the change that this undoes ${advisesAgainstRevert ? 'was probably' : 'may have been'} intended: ${message}`;
    return (advisesAgainstRevert ? doubt : confirm)(text);
  },
};
