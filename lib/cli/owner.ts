import { randomBytes } from 'node:crypto';
import { AdminCreateUserCommand, CognitoIdentityProviderClient } from '@aws-sdk/client-cognito-identity-provider';
import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda';
import { CreateUserRequest } from '../../src/contracts/api/users.ts';
import { formatIssues } from '../../src/contracts/common/errors.ts';
import { ignoreError, readOutput, type Target } from './target.ts';

/**
 * Invites an owner, and creates their Cognito account if the stack has a user pool.
 *
 * @throws Error if the input is invalid or the ID is taken.
 */
export async function addOwner(
  target: Target,
  input: { id: string; email: string; name?: string; subject?: string },
): Promise<void> {
  const request = CreateUserRequest.safeParse({ name: input.id, ...input, roles: ['owner'] });
  if (!request.success) throw new Error(formatIssues(request.error));
  // This comes first because it is safe to repeat.
  if (target.context.issuer === undefined)
    await createCognitoUser(target, await readOutput(target, 'Issuer'), input.email);
  const { FunctionError, Payload } = await new LambdaClient(target.aws).send(
    new InvokeCommand({ FunctionName: `${target.context.stack}-create-user`, Payload: JSON.stringify(request.data) }),
  );
  if (FunctionError) throw new Error(JSON.parse(Payload?.transformToString() ?? '{}').errorMessage ?? FunctionError);
}

/** Creates an account in the user pool of `issuer` unless there is one. Cognito emails a temporary password. */
export async function createCognitoUser(target: Pick<Target, 'aws'>, issuer: string, email: string): Promise<void> {
  const command = new AdminCreateUserCommand({
    UserPoolId: issuer.split('/').at(-1),
    Username: email,
    // Cognito emails it. Emulators generate passwords that the pool's policy rejects.
    TemporaryPassword: `Aa1-${randomBytes(18).toString('base64url')}`,
    DesiredDeliveryMediums: ['EMAIL'],
    UserAttributes: [
      { Name: 'email', Value: email },
      { Name: 'email_verified', Value: 'true' },
    ],
  });
  await new CognitoIdentityProviderClient(target.aws).send(command).catch(ignoreError('UsernameExistsException'));
}
