import { createServer } from 'node:http';
import * as z from 'zod';
import type { FakeAws } from '../../support/fakes/fake-eks.ts';

const TokenReview = z.object({ kind: z.literal('TokenReview'), spec: z.object({ token: z.string() }) });

/**
 * Starts a token webhook that emulates EKS access entries. It verifies the token with STS and maps the role to
 * Kubernetes groups, rejecting roles without an entry. The username includes the session name.
 */
export async function startEksAuthenticator(options: {
  cluster: string;
  verifyToken: FakeAws['verifyToken'];
  /** Role ARN -> groups. */
  entries: Readonly<Record<string, readonly string[]>>;
}) {
  const rejections: string[] = [];
  const server = createServer(async (request, response) => {
    let body = '';
    for await (const chunk of request) body += chunk;
    const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview' };
    const respond = (status: object) =>
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify({ ...review, status }));
    try {
      const { role, name } = options.verifyToken(
        TokenReview.parse(JSON.parse(body)).spec.token,
        options.cluster,
        new Date(),
      );
      const groups = options.entries[role];
      if (groups === undefined) throw new Error('no access entry');
      const [, account, rolePath] = /^arn:aws:iam::(\d+):role\/(.+)$/.exec(role) ?? [];
      respond({
        authenticated: true,
        user: { username: `arn:aws:sts::${account}:assumed-role/${rolePath}/${name}`, groups },
      });
    } catch (error) {
      rejections.push(error instanceof Error ? error.message : String(error));
      respond({ authenticated: false });
    }
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  return {
    url: `http://127.0.0.1:${typeof address === 'object' && address !== null ? address.port : 0}/authenticate`,
    /** Rejection reasons, oldest first. */
    rejections,
    close(): void {
      server.closeAllConnections();
      server.close();
    },
  };
}
