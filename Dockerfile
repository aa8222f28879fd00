# syntax=docker/dockerfile:1
#
# The image of servers and sentinels: `docker build -t holdfast .`
#
#   docker run -v data:/data -p 6379:6379 holdfast server/main.js --dir /data --requirepass SECRET
#   docker run -v state:/data -p 26379:26379 holdfast sentinel/main.js /data/sentinel.conf
#   docker run --network host holdfast cli/main.js status
#
# Without arguments it is a server without a password, which answers only inside its container.
#
# The root file system may be read-only (--read-only): only /data is written to. The process is the container's
# first and takes its signals itself: no shell and no init stands before it. test/integration/helm/image.test.ts
# carries these steps out in an empty directory.

# For another one: --build-arg NODE_VERSION=...
ARG NODE_VERSION=26.15.1

FROM node:${NODE_VERSION}-trixie-slim AS build
WORKDIR /build
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund --no-update-notifier
COPY bundle ./bundle
COPY cli ./cli
COPY shared ./shared
COPY server ./server
COPY sentinel ./sentinel
COPY proxy ./proxy
COPY LICENSE ./
RUN node bundle/main.ts

FROM node:${NODE_VERSION}-trixie-slim
LABEL org.opencontainers.image.title="Holdfast" \
      org.opencontainers.image.description="A Redis-compatible, sentinel-managed high-availability data server" \
      org.opencontainers.image.licenses="BSD-3-Clause"
ENV NODE_ENV=production
# A server without a configuration file has no replica. It syncs each write, and keeps a history to undo mistakes.
ENV HOLDFAST_SERVER_OPTIONS="--appendonly yes --appendfsync always --backup-to local"
WORKDIR /app
# The bundles need nothing beside them: no npm package, no source.
COPY --from=build /build/dist ./
# Fills the compile cache, which a container cannot write.
RUN for program in server sentinel proxy; do node $program/main.js --version; done && chmod -R a+rX node_modules
# For `docker exec ... holdfast status` and the other tools.
ENV PATH=/app/bin:$PATH
RUN mkdir bin && ln -s ../cli/main.js bin/holdfast
# A volume that is made for the image gets this directory's owner.
RUN install -d -o 65532 -g 65532 -m 0750 /data
USER 65532:65532
VOLUME /data
EXPOSE 6379 26379
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=3s --start-period=60s --retries=3 \
  CMD ["node", "/app/health-check/main.js"]
ENTRYPOINT ["node"]
CMD ["server/main.js", "--dir", "/data"]
