# From the repository root: docker build -f deploy/Dockerfile -t mendgate .
# Alpine does not work, because sqlite-vec needs glibc.
FROM docker.io/library/node:26-trixie-slim AS build
WORKDIR /source
COPY .npmrc package.json package-lock.json ./
COPY tools/dynoxide tools/dynoxide
# The `prepare` script is not copied yet, and no dependency needs its install script.
RUN npm ci --ignore-scripts
COPY . .
RUN npm run package -- /opt/mendgate --no-cdk \
 && node tools/package-renderers.ts /opt/renderers

FROM docker.io/library/node:26-trixie-slim
COPY --from=build /opt/renderers /usr/local
COPY --from=build /opt/mendgate /opt/mendgate
RUN ln -s /opt/mendgate/bin/mendgate.js /usr/local/bin/mendgate \
 && install -d -o 1000 -g 0 -m 0770 /var/lib/mendgate
# The data is in a subdirectory, because the server must own it and the root of a volume may belong to root.
ENV NODE_ENV=production \
    MENDGATE_HOST=0.0.0.0 \
    MENDGATE_DATA=/var/lib/mendgate/data \
    XDG_CACHE_HOME=/var/lib/mendgate/cache
USER 1000:1000
VOLUME /var/lib/mendgate
EXPOSE 4650
HEALTHCHECK --timeout=10s --start-period=60s \
  CMD ["node", "-e", "fetch(require(process.env.MENDGATE_DATA + '/server.json').address + '/readyz').then((response) => process.exit(response.ok ? 0 : 1))"]
ENTRYPOINT ["mendgate"]
CMD ["start"]
