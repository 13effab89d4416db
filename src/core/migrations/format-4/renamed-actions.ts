import { parseTrustedJson } from '../../../contracts/common/json.ts';

const newNames = {
  'dynamodb.restore-capacity': 'dynamodb.set-capacity',
  'lambda.restore-concurrency': 'lambda.set-concurrency',
  'lambda.restore-configuration': 'lambda.set-configuration',
  'lambda.restore-event-source': 'lambda.set-event-source',
  'sqs.restore-settings': 'sqs.set-attributes',
};

/** Renames the actions of format 4 wherever a value names them, including in the condition of a rule. */
export const renameActions = <Value>(value: Value): Value =>
  parseTrustedJson(
    Object.entries(newNames).reduce((json, [before, after]) => json.replaceAll(before, after), JSON.stringify(value)),
  ) as Value;
