// Entry point of /docs: Swagger UI, under the same Content Security Policy as the console.
// biome-ignore-all lint/correctness/noComponentHookFactories: Swagger UI plugins are component factories, called at startup.
import 'swagger-ui-dist/swagger-ui.css';
import { compiler } from 'markdown-to-jsx/react';
import type * as React from 'react';
import type { SwaggerRequest } from 'swagger-ui-dist';
import SwaggerUI from 'swagger-ui-dist/swagger-ui-es-bundle.js';
import { getSessionHeaders } from '../api/client.ts';
import { fetchSiteConfig } from '../app/session.ts';
import { resolverPlugin } from './resolver.ts';

/**
 * Renders descriptions as React elements. Swagger UI's own Markdown component assigns `innerHTML`, which the
 * Trusted Types policy forbids. Elements must be created by the copy of React inside Swagger UI's bundle.
 */
function markdownPlugin({ React: { createElement } }: { React: typeof React }) {
  const Markdown = ({ source }: { source?: string }) =>
    createElement(
      'div',
      { className: 'renderedMarkdown' },
      // The library's own wrapper element would bypass `createElement`.
      compiler(source ?? '', { createElement, disableParsingRawHTML: true, forceBlock: true, wrapper: null }),
    );
  return { wrapComponents: { Markdown: () => Markdown } };
}

/** The part of Swagger UI's Immutable.js map of operations that is used here. */
interface OperationsByTag {
  keys(): Iterable<string>;
  filter(predicate: (operations: unknown, tag: string) => boolean): OperationsByTag;
}

interface OperationsProps {
  specSelectors: { taggedOperations(): OperationsByTag };
}

/**
 * Renders one list per tag. Swagger UI always virtualizes a list of 150 rows or more, which hides most routes from
 * the browser's search and from screen readers.
 */
function fullListPlugin({ React: { createElement } }: { React: typeof React }) {
  const operations = (List: React.ComponentType<OperationsProps>) => (props: OperationsProps) => {
    const all = props.specSelectors.taggedOperations();
    return Array.from(all.keys(), (tag) => {
      const taggedOperations = () => all.filter((_, name) => name === tag);
      return createElement(List, { ...props, key: tag, specSelectors: { ...props.specSelectors, taggedOperations } });
    });
  };
  return { wrapComponents: { operations } };
}

/** Sends "Try it out" requests as the signed-in user, unless other credentials were entered under "Authorize". */
async function authenticate(request: SwaggerRequest): Promise<SwaggerRequest> {
  if (request.loadSpec || new Headers(request.headers).has('authorization')) return request;
  // Restores the OIDC session, if this deployment uses one.
  await fetchSiteConfig();
  return { ...request, headers: { ...request.headers, ...(await getSessionHeaders()) } };
}

document.documentElement.classList.toggle('dark-mode', document.documentElement.style.colorScheme === 'dark');

SwaggerUI({
  dom_id: '#api-docs',
  url: '/api/v1/openapi.json',
  deepLinking: true,
  // The default validator is a service at swagger.io.
  validatorUrl: null,
  plugins: [markdownPlugin, fullListPlugin, resolverPlugin],
  requestInterceptor: authenticate,
  // Keeps the session token out of the displayed curl command.
  showMutatedRequest: false,
});
