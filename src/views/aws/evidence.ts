import type { AwsLogSource } from '../../contracts/aws/evidence.ts';

/** Names a log source in a message. */
export const formatLogSource = ({ type, group }: AwsLogSource): string =>
  type === 'executions' ? `failed executions of ${group}` : `log group ${group}`;
