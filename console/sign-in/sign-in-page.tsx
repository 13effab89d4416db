import Box from '@cloudscape-design/components/box';
import Container from '@cloudscape-design/components/container';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Spinner from '@cloudscape-design/components/spinner';
import { useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useEffect, useRef, useState } from 'react';
import { navigate } from 'wouter/use-browser-location';
import type { SiteConfig } from '../../src/contracts/api/system.ts';
import { ApiError, api } from '../api/client.ts';
import { queryKeys } from '../api/queries.ts';
import { useCurrentUserQuery, useSiteConfigQuery } from '../app/session.ts';
import { DemoBanner } from '../components/labels.tsx';
import { ErrorAlert, LoadError } from '../components/section.tsx';
import { consumeReturnPath, readPendingSignIn } from './return-path.ts';
import { AddressForm, SignInPrompt } from './sign-in-prompt.tsx';

type SignInCredential =
  { link: string; email: string | undefined; path: string | undefined; isTyped?: true } | { issuer: true };

/** Reads the credential from the URL. A link code is removed immediately to keep it out of browser history. */
function consumeCredential(): SignInCredential | undefined {
  const [link = '', approvalLink] = location.hash.slice(1).split('&decide=');
  const query = new URLSearchParams(location.search);
  if (link !== '') {
    history.replaceState(null, '', '/sign-in');
    return { link, email: readPendingSignIn().email, path: approvalLink && `/decide#${approvalLink}` };
  }
  return query.has('state') && (query.has('code') || query.has('error')) ? { issuer: true } : undefined;
}

async function signIn(site: SiteConfig, code: SignInCredential): Promise<void> {
  if ('link' in code) {
    await api.call('create-session', { body: { code: code.link, email: code.email } });
    return;
  }
  if (site.signIn.kind !== 'oidc') {
    await api.call('complete-sso', { body: { query: location.search } });
    return;
  }
  const { completeSignIn } = await import('./oidc.ts');
  await completeSignIn();
}

/** Handles sign-in links and OIDC callbacks, then returns to the previous page. */
export function SignInPage(): ReactNode {
  const site = useSiteConfigQuery();
  const client = useQueryClient();
  const [signInError, setSignInError] = useState<Error>();
  /** Null if the URL contains no credential. */
  const [code, setCode] = useState<SignInCredential | null>();
  const hasStarted = useRef(false);
  // Consume the code in an effect. React may discard a render, and the code can be read only once.
  useEffect(() => {
    const readUrl = () => {
      const credential = consumeCredential();
      if (credential === undefined) return setCode((previous) => previous ?? null);
      hasStarted.current = false;
      setSignInError(undefined);
      setCode(credential);
    };
    readUrl();
    // Opening another link in this tab changes only the fragment.
    window.addEventListener('hashchange', readUrl);
    return () => window.removeEventListener('hashchange', readUrl);
  }, []);
  useEffect(() => {
    if (site.data === undefined || !code || signInError !== undefined || hasStarted.current) return;
    hasStarted.current = true;
    signIn(site.data, code)
      .then(async () => {
        await client.resetQueries({ queryKey: queryKeys.me });
        navigate(consumeReturnPath('link' in code ? code.path : undefined), { replace: true });
      })
      .catch((error: unknown) => {
        history.replaceState(null, '', '/sign-in');
        setSignInError(error instanceof Error ? error : new Error(String(error)));
      });
  }, [site.data, code, signInError, client]);
  // Redirect users who are already signed in, for example from another tab.
  const me = useCurrentUserQuery(code === null ? site.data : undefined);
  const isSignedIn = code === null && me.data != null;
  useEffect(() => {
    if (isSignedIn) navigate(consumeReturnPath(), { replace: true });
  }, [isSignedIn]);
  // A single-use link is still valid if the request never reached the server.
  const retry = () => {
    hasStarted.current = false;
    setSignInError(undefined);
  };
  const linkError = code && 'link' in code && signInError instanceof ApiError ? signInError : undefined;
  const canRetry = linkError?.status === 0;
  const needsAddress = linkError?.extra.reason === 'address_required';
  const isFirstAsk = needsAddress && code && !('isTyped' in code);
  const submitAddress = (email: string) => {
    setCode((previous) => previous && { ...previous, email, isTyped: true });
    retry();
  };
  return (
    <>
      <DemoBanner site={site.data} />
      <main className="mg-narrow-page">
        <SpaceBetween size="l">
          {site.error !== null && <LoadError label="Mendgate" error={site.error} retry={() => void site.refetch()} />}
          {signInError !== undefined && !isFirstAsk && (
            <ErrorAlert header="Sign-in failed" error={signInError} {...(canRetry && { retry })} />
          )}
          {code !== null && signInError === undefined ? (
            <Box textAlign="center" padding="xxl">
              <Spinner size="large" /> Signing you in
            </Box>
          ) : needsAddress ? (
            <Container
              header={
                <Header
                  variant="h1"
                  description="This link was requested in another browser. Enter the address that it was sent to."
                >
                  Sign in to Mendgate
                </Header>
              }
            >
              <AddressForm action="Sign in" onSubmit={submitAddress} />
            </Container>
          ) : (
            site.data !== undefined && <SignInPrompt site={site.data} />
          )}
        </SpaceBetween>
      </main>
    </>
  );
}
