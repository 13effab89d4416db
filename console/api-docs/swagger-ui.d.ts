// The package's main entry also loads Node-only code, and its browser bundle has no type declarations.
declare module 'swagger-ui-dist/swagger-ui-es-bundle.js' {
  export { SwaggerUIBundle as default } from 'swagger-ui-dist';
}
