exec ruby /srv/issuer.rb
