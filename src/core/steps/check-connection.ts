import { Name } from '../../contracts/connectors/credential.ts';
import { AccessScope } from '../../contracts/tenancy/project.ts';
import { defineStep } from './step.ts';

/** Tests a connection on behalf of the API, which on AWS cannot read credentials. */
export const checkConnection = defineStep({
  id: 'check-connection',
  name: 'Check connection',
  input: AccessScope.extend({ connection: Name }),
  run: ({ connectors }, { connection, ...scope }) => connectors.test(scope, connection),
});
