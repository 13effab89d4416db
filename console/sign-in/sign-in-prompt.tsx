import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Container from '@cloudscape-design/components/container';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { type ReactNode, useState } from 'react';
import type { SiteConfig } from '../../src/contracts/api/system.ts';
import { DemoLabel } from '../components/labels.tsx';
import { LoadError } from '../components/section.tsx';
import { saveReturnPath } from './return-path.ts';

/** Shows the OIDC sign-in button, or instructions for getting a sign-in link. */
export function SignInPrompt({ site, title = 'Sign in to Mendgate' }: { site: SiteConfig; title?: string }): ReactNode {
  const [signInError, setSignInError] = useState<Error>();
  const startSignIn = async () => {
    saveReturnPath(location.pathname + location.search + location.hash);
    try {
      const { redirectToIssuer } = await import('./oidc.ts');
      await redirectToIssuer();
    } catch (error) {
      setSignInError(error instanceof Error ? error : new Error(String(error)));
    }
  };
  return (
    <Container
      header={
        <Header variant="h2" info={site.demo && <DemoLabel />}>
          {title}
        </Header>
      }
    >
      <SpaceBetween size="m">
        {signInError !== undefined && <LoadError label="The sign-in page" error={signInError} />}
        {site.signIn.kind === 'oidc' ? (
          <Button variant="primary" fullWidth onClick={() => void startSignIn()}>
            Sign in
          </Button>
        ) : (
          <SpaceBetween size="xs">
            <Box>This server uses single-use sign-in links. To create one, run this command on the server:</Box>
            <pre className="mg-block">mendgate users sign-in-link</pre>
            <Box color="text-body-secondary">
              If you do not have access, ask an owner for a link. Open it in this browser, then return to this page.
            </Box>
            <Button onClick={() => location.reload()}>I have signed in</Button>
          </SpaceBetween>
        )}
      </SpaceBetween>
    </Container>
  );
}
