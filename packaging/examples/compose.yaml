# A shop on one machine, with a certificate from Let's Encrypt. See docs/container.md. The copy of this file in a release
# names that release's image. Point the domain at this machine, and write a file named .env next to this one:
#
#   SHOPNODE_DOMAIN=shop.example
#   SHOPNODE_OWNER=ada@example.com
#   SHOPNODE_COUNTRY=US
#
# Then create the shop, start it, and read the owner's link:
#
#   docker compose run --rm shop shopnode container create
#   docker compose up --wait
#   docker compose exec shop cat /data/welcome.txt
#
# Without SHOPNODE_DOMAIN, the shop is at http://localhost:8080, for this machine only.
name: shopnode

services:
  shop:
    image: registry.example/shopnode:0.6.0
    env_file: .env
    volumes:
      - data:/data
    ports:
      - "80:80"
      - "443:443"
      - "127.0.0.1:8080:8080"
    healthcheck:
      test: [CMD, shopnode, container, health]
      interval: 5s
      timeout: 10s
      # Replaying the log after a crash takes time.
      start_period: 15m
    restart: unless-stopped
    # Longer than http.drain_timeout_ms and closing the state together.
    stop_grace_period: 60s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    sysctls:
      # The node is not root. This lets it listen on ports 80 and 443 inside the container.
      net.ipv4.ip_unprivileged_port_start: 0

volumes:
  data:
