exec puma --environment production --threads 4:4 --bind tcp://0.0.0.0:9292 /srv/config.ru
