# docker/build.sh builds this. It brings the program, and a base that debootstrap has made.
FROM scratch
ADD base.tar /
COPY quorate /usr/local/bin/quorate
ENV PATH=/usr/local/bin:/usr/bin:/bin
USER 10001:10001
WORKDIR /var/lib/quorate
VOLUME /var/lib/quorate
# 7400 clients, 7401 other nodes, 7402 health and metrics
EXPOSE 7400 7401 7402
# The program handles SIGTERM itself and starts no others, so it can be the first process.
STOPSIGNAL SIGTERM
# The port speaks TLS or not. The check sends no secret and stays in the container, so it trusts any certificate.
HEALTHCHECK --interval=5s --timeout=4s --start-period=60s --retries=3 \
    CMD for scheme in http https; do curl --silent --fail --insecure --noproxy '*' $scheme://127.0.0.1:7402/health/ready && exit; done; exit 1
ENTRYPOINT ["quorate"]
CMD ["server", "--config", "/etc/quorate/quorate.toml"]
