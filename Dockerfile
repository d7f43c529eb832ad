# The image of the webhook, the controller and the CLI: three static binaries, with no shell, libraries or
# user database. Deployments choose one with `command`; the default is the webhook.
#
#   docker build --platform linux/amd64 --tag covenant:0.3.0 .
#
# There is no system CA bundle: the API server's CA is mounted with the service account's token, and the
# controller has the public roots compiled in.

# The tool needs the glibc of this Debian release or a newer one.
FROM rust:1.100-bookworm AS builder
ARG PROFILE=dist
WORKDIR /source
COPY . .
# The licences come first, so that a missing tool or licence stops the build before the long compilation.
RUN .ci/licenses image /licenses
RUN .ci/static-binaries "${PROFILE}" /binaries

# The archive of the tool for Linux, which is no part of the image: docker build --target tool --output dist .
FROM builder AS tool-builder
ARG PROFILE=dist
RUN .ci/tool "${PROFILE}" /archive

FROM scratch AS tool
COPY --from=tool-builder /archive /

FROM scratch
LABEL org.opencontainers.image.title="covenant" \
      org.opencontainers.image.description="Keeps the contracts between application teams and their Kubernetes platform: what a Secret holds, and which database a team gets." \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="0.3.0"
COPY --from=builder /binaries/covenant-webhook /covenant-webhook
COPY --from=builder /binaries/covenant-controller /covenant-controller
COPY --from=builder /binaries/covenant /covenant
COPY --from=builder /source/LICENSE /LICENSE
COPY --from=builder /licenses /licenses
# By number: there is no user database in the image, and Kubernetes can check runAsNonRoot only against a number.
USER 65532:65532
EXPOSE 8443 8080
ENTRYPOINT ["/covenant-webhook"]
