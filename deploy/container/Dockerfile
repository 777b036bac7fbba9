# An image that runs a node of Synod. In the root of the repository:
#   docker build -f deploy/container/Dockerfile -t synod .
# It runs a peer, a node from synod init (D/node1 must belong to the user 1000), or the same program under the name etcd:
#   docker run -v synod:/var/lib/synod -p 4400:4400 -e SYNOD_SECRET synod node --peers a,b,c --data /var/lib/synod/data
#   docker run -v ./D/node1:/var/lib/synod -p 4400:4400 synod
#   docker run -v synod:/var/lib/synod --entrypoint etcd --no-healthcheck synod --data-dir /var/lib/synod/data
# With --target etcd, the image takes the place of etcd's own, as for kubeadm.
FROM node:24-bookworm-slim AS build
WORKDIR /synod
COPY . .
# The first installation builds the program into dist. The second has only what the program needs to run.
RUN npm ci && npm ci --omit=dev --workspaces=false --ignore-scripts

FROM node:24-bookworm-slim AS program
ENV NODE_ENV=production
WORKDIR /synod
COPY --from=build /synod/package.json ./
COPY --from=build /synod/node_modules node_modules
COPY --from=build /synod/dist dist
RUN chmod +x dist/command/bin/synod.js \
  && ln -s /synod/dist/command/bin/synod.js /usr/local/bin/synod \
  && ln -s /synod/dist/command/bin/synod.js /usr/local/bin/etcd

# Runs as root, like etcd's own image: kubeadm names no user, and only root can read its keys and its data folder.
FROM program AS etcd
WORKDIR /var/lib/etcd
EXPOSE 2379 2380
CMD ["etcd"]

FROM program
RUN install -d -o node -g node -m 0700 /var/lib/synod
# A number, so that the host can see that the user is not root.
USER 1000
VOLUME /var/lib/synod
# For nodes and clients, for health and metrics, and for clients of etcd.
EXPOSE 4400 4401 2379
ENV SYNOD_OBSERVE=[::]:4401
HEALTHCHECK --start-period=10s CMD ["node", "-e", "fetch('http://127.0.0.1:4401/healthz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
ENTRYPOINT ["synod"]
CMD ["node", "--config", "/var/lib/synod/node.yaml", "--log", "json"]
