host: shop.example.org
# Set your own with --set password=…
password: change-me
# The percentage of the Coupon `welcome`.
discount: 10
